package planted

import "testing"

const checkout = "../../../.."

// A change of the product that moves the edited line fails here, without a run of the nemesis.
func TestEachEditFitsTheProduct(t *testing.T) {
	for _, fault := range Faults {
		if _, err := fault.edit(checkout); err != nil {
			t.Error(err)
		}
	}
}

func TestAnEditThatDoesNotFitIsRefused(t *testing.T) {
	for _, original := range []string{"no such text", "import "} {
		fault := Faults[0]
		fault.original = original
		if _, err := fault.edit(checkout); err == nil {
			t.Errorf("the edit of %q was accepted", original)
		}
	}
}
