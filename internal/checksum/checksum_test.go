package checksum

import "testing"

func TestTheChecksumIsThatOfRFC1071(t *testing.T) {
	example := []byte{0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7}
	tests := map[string]struct{ got, want uint16 }{
		"the example of section 3": {Of(example), ^uint16(0xddf2)},
		"the same in two parts":    {Of(example[:2], example[2:]), ^uint16(0xddf2)},
		"with its own checksum":    {Of(example, []byte{0x22, 0x0d}), 0},
		"an odd last byte":         {Of([]byte{0x00, 0x01, 0xf2}), ^uint16(0xf201)},
	}
	for name, test := range tests {
		if test.got != test.want {
			t.Errorf("%s: got %#x, want %#x", name, test.got, test.want)
		}
	}
}
