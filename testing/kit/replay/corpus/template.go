package corpus

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
)

// Template is a stored value and the places in it that differ from copy to copy. A copy has the
// length of the original, so it is still valid protobuf.
type Template struct {
	stored []byte
	fields []field
	opaque bool // a copy has only the length of the original
}

type fieldKind uint8

const (
	nameField fieldKind = iota
	namespaceField
	hexField
	digitsField
	timeField
)

type field struct {
	kind     fieldKind
	from, to int
	salt     uint64 // a hash of the original text: equal texts stay equal within one copy
}

// The first group of each pattern is the part that varies.
var patterns = []struct {
	kind    fieldKind
	pattern *regexp.Regexp
}{
	{namespaceField, regexp.MustCompile(`team-(0000)`)},
	{hexField, regexp.MustCompile(`([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})`)},
	{hexField, regexp.MustCompile(`containerd://([0-9a-f]{64})`)},
	{digitsField, regexp.MustCompile(`10\.\d+\.1\d\d\.1(\d\d)`)},
	{digitsField, regexp.MustCompile(`10\.\d+\.1(\d\d)\.1\d\d`)},
}

// Namespace is the name of the namespace with this number.
func Namespace(number uint64) string { return fmt.Sprintf("team-%04d", number%10_000) }

func newTemplate(stored []byte, name string) *Template {
	t := &Template{stored: stored}
	for _, p := range patterns {
		for _, match := range p.pattern.FindAllSubmatchIndex(stored, -1) {
			salt := uint64(crc32.ChecksumIEEE(stored[match[0]:match[3]]))
			t.fields = append(t.fields, field{p.kind, match[2], match[3], salt})
		}
	}
	for at := range stored {
		rest := stored[at:]
		if bytes.HasPrefix(rest, []byte(name)) {
			t.fields = append(t.fields, field{nameField, at + len(name) - suffixLength, at + len(name), 0})
		}
		// A Kubernetes time: field 1 is the seconds as a varint of five bytes, and field 2 follows.
		if len(rest) > 6 && rest[0] == 0x08 && rest[6] == 0x10 {
			if _, n := binary.Uvarint(rest[1:]); n == 5 {
				t.fields = append(t.fields, field{timeField, at + 1, at + 4, uint64(at)})
			}
		}
	}
	return t
}

func (t *Template) join(other *Template) {
	for _, f := range other.fields {
		f.from, f.to = f.from+len(t.stored), f.to+len(t.stored)
		t.fields = append(t.fields, f)
	}
	t.stored = append(t.stored, other.stored...)
}

// Size is the length of each copy in bytes.
func (t *Template) Size() int { return len(t.stored) }

// Copy says which copy is wanted. Name, UIDs and addresses follow from Number; times also from Write.
type Copy struct {
	Number, Namespace, Write uint64
}

// Append appends the copy to buffer.
func (t *Template) Append(buffer []byte, c Copy) []byte {
	if t.opaque {
		return t.AppendEncrypted(buffer, c)
	}
	buffer = append(buffer, t.stored...)
	value := buffer[len(buffer)-len(t.stored):]
	var random rand.PCG
	for _, f := range t.fields {
		part := value[f.from:f.to]
		switch f.kind {
		case nameField:
			writeSuffix(part, c.Number)
		case namespaceField:
			writeDigits(part, c.Namespace)
		case digitsField:
			random.Seed(c.Number, f.salt)
			writeDigits(part, random.Uint64())
		case hexField:
			random.Seed(c.Number, f.salt)
			writeHex(part, &random)
		case timeField:
			random.Seed(c.Number, c.Write)
			seconds := random.Uint64() + f.salt%8
			for i := range part {
				part[i] = 0x80 | byte(seconds>>(7*i))
			}
		}
	}
	return buffer
}

// AppendEncrypted appends what an API server stores for a value of this size that it encrypts: the
// provider's prefix and bytes that nothing can compress.
func (t *Template) AppendEncrypted(buffer []byte, c Copy) []byte {
	end := len(buffer) + len(t.stored)
	buffer = append(buffer, "k8s:enc:aescbc:v1:key1:"...)
	var random rand.PCG
	random.Seed(c.Number, c.Write)
	for len(buffer) < end {
		buffer = binary.LittleEndian.AppendUint64(buffer, random.Uint64())
	}
	return buffer[:end]
}

// Kubernetes ends generated names with five characters of this alphabet.
const (
	suffixLength   = 5
	suffixAlphabet = "bcdfghjklmnpqrstvwxz2456789"
)

func writeSuffix(suffix []byte, number uint64) {
	// The factor has no divisor in common with the alphabet's 27, so it only shuffles the names.
	number *= 7_368_787
	for i := range suffix {
		suffix[i] = suffixAlphabet[number%uint64(len(suffixAlphabet))]
		number /= uint64(len(suffixAlphabet))
	}
}

func writeDigits(digits []byte, number uint64) {
	for i := len(digits) - 1; i >= 0; i-- {
		digits[i] = byte('0' + number%10)
		number /= 10
	}
}

func writeHex(text []byte, random *rand.PCG) {
	var bits uint64
	for i := range text {
		if i%16 == 0 {
			bits = random.Uint64()
		}
		if text[i] != '-' {
			text[i] = "0123456789abcdef"[bits&15]
		}
		bits >>= 4
	}
}
