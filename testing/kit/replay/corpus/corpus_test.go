package corpus

import (
	"bytes"
	"compress/flate"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func load(t *testing.T) *Corpus {
	c, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSizesAreThoseOfTheModel(t *testing.T) {
	c := load(t)
	for _, kind := range []struct {
		name           string
		objects        []*Object
		version, bytes int
	}{
		{"pods", c.Pods, 4, 10_000}, {"nodes", c.Nodes, 0, 10_000}, {"leases", c.Leases, 0, 870}, {"events", c.Events, 0, 1_000},
		{"fat pods", c.Fat().Pods, 4, 50_000}, {"fat nodes", c.Fat().Nodes, 0, 50_000},
	} {
		sum := 0
		for _, o := range kind.objects {
			sum += o.Versions[kind.version].Size()
		}
		if mean := sum / len(kind.objects); mean < kind.bytes*85/100 || mean > kind.bytes*115/100 {
			t.Errorf("%s have %d bytes, want about %d", kind.name, mean, kind.bytes)
		}
	}
}

// nested returns the bytes of the first field with the number, in one nested message after the other.
func nested(t *testing.T, message []byte, path ...protowire.Number) []byte {
	for _, wanted := range path {
		for {
			number, _, length := protowire.ConsumeField(message)
			if length < 0 {
				t.Fatalf("no field %d of %v", wanted, path)
			}
			if number == wanted {
				_, _, tag := protowire.ConsumeTag(message)
				message, _ = protowire.ConsumeBytes(message[tag:])
				break
			}
			message = message[length:]
		}
	}
	return message
}

func TestCopiesAreKubernetesObjectsWithTheirOwnIdentity(t *testing.T) {
	const name, namespace, uid, created = 1, 3, 5, 8 // fields of ObjectMeta
	c := load(t)
	for _, o := range slices.Concat(c.Pods, c.Nodes, c.Leases, c.Events) {
		meta := func(version int, copy Copy, field protowire.Number) string {
			stored, ok := bytes.CutPrefix(o.Versions[version].Append(nil, copy), []byte("k8s\x00"))
			if !ok {
				t.Fatalf("%s is not in Kubernetes' storage format", o.name)
			}
			return string(nested(t, stored, 2, 1, field))
		}
		one, other := Copy{Number: 1, Namespace: 42}, Copy{Number: 2}
		if got := meta(0, one, name); got != o.Name(1) {
			t.Errorf("the copy is named %s, want %s", got, o.Name(1))
		}
		if slices.Contains(c.Pods, o) && meta(0, one, namespace) != "team-0042" {
			t.Errorf("%s is in the namespace %s", o.name, meta(0, one, namespace))
		}
		for _, field := range []protowire.Number{name, uid, created} {
			if meta(0, one, field) == meta(0, other, field) {
				t.Errorf("two copies of %s share field %d", o.name, field)
			}
		}
		if meta(0, one, uid) != meta(len(o.Versions)-1, Copy{Number: 1, Write: 7}, uid) {
			t.Errorf("the UID of %s changes with a write", o.name)
		}
	}
}

func TestVariantsHaveTheLengthOfWhatTheAPIServerStores(t *testing.T) {
	c := load(t)
	plain := c.Pods[0].Versions[4].Append(nil, Copy{})
	encrypted, compressed := c.Encrypted().Pods[0].Versions[4].Append(nil, Copy{}), c.Compressed().Pods[0].Versions[4].Append(nil, Copy{})
	if len(encrypted) != len(plain) || len(compressed) > len(plain)/2 || len(compressed) < len(plain)/10 {
		t.Errorf("%d bytes are %d when encrypted and %d when compressed", len(plain), len(encrypted), len(compressed))
	}
	if name := []byte("team-0000"); !bytes.Contains(plain, name) || bytes.Contains(encrypted, name) || bytes.Contains(compressed, name) {
		t.Error("only the plain value should show its namespace")
	}
}

func TestOnlyPlainValuesCompress(t *testing.T) {
	template := load(t).Pods[0].Versions[4]
	share := func(value []byte) float64 {
		var packed bytes.Buffer
		w, _ := flate.NewWriter(&packed, flate.DefaultCompression)
		w.Write(value)
		w.Close()
		return float64(packed.Len()) / float64(template.Size())
	}
	if plain, encrypted := share(template.Append(nil, Copy{})), share(template.AppendEncrypted(nil, Copy{})); plain > 0.5 || encrypted < 0.99 {
		t.Errorf("a plain value compresses to %.2f, an encrypted one to %.2f", plain, encrypted)
	}
}
