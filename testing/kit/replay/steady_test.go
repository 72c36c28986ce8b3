package replay

import "testing"

func TestLostWritesAreRecognized(t *testing.T) {
	put := Ack{Revision: 7, checksum: 1}
	putThenDelete := Ack{Revision: 7, checksum: 1, deleteSent: true}
	deleted := Ack{Revision: 7, Deleted: true, deleteSent: true}
	for _, c := range []struct {
		name        string
		ack         Ack
		found       version
		later, kept bool
	}{
		{"the write itself", put, version{7, 1}, false, true},
		{"another value at its revision", put, version{7, 2}, true, false},
		{"an older version", put, version{6, 1}, true, false},
		{"a newer version", put, version{8, 2}, true, true},
		{"no key", put, version{}, true, false},
		{"no key after a delete", putThenDelete, version{}, true, true},
		{"no key before the delete", putThenDelete, version{}, false, false},
		{"a delete", deleted, version{}, false, true},
		{"a deleted key that exists", deleted, version{6, 1}, true, false},
	} {
		if kept := c.ack.agreesWith(c.found, c.later); kept != c.kept {
			t.Errorf("%s: kept is %v, expected %v", c.name, kept, c.kept)
		}
	}
}
