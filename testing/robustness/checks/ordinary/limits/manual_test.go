package limits

import "testing"

// A new limit fails here, without a cluster, until the check covers it.
func TestCoversEachLimitOfTheManual(t *testing.T) {
	m, err := readManual("../../../../..")
	if err != nil {
		t.Fatal(err)
	}
	if m.proposalBytes != 3<<19 || m.messageBytes != 2<<20 || m.headerBytes != 1<<20 || m.rows["request_fields"].least == 0 {
		t.Errorf("the limits were read as %+v", m)
	}
}
