package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestBytesAndHash(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "there and back", Script: `print(bytes.unpack(">I2 s1 z c2 x2", bytes.pack(">I2 s1 z c2 x2", 258, "abc", "end", "xy")))`, Want: "258\tabc\tend\txy\t15"},
		{Name: "one value after the other", Script: `local d = "\1\2\3" local a, i = bytes.unpack("B", d) local b, j = bytes.unpack("B", d, i) print(a, b, j, (bytes.unpack("", d, 4)))`, Want: "1\t2\t3\t4"},
		{Name: "too short", Script: `print(bytes.unpack(">I4", "ab"))`, Want: "nil\tbyte 1: 2 bytes are left, want 4\tprotocol"},
		{Name: "hex", Script: `print(bytes.hex("\0\255a"))`, Want: "00ff61"},
		{Name: "xor", Script: `print(bytes.hex(bytes.xor("\1\2\3", "\1\0\255")))`, Want: "0002fc"},
		{Name: "digests (RFC 1321, A.5; FIPS 180)", Script: `print(bytes.hex(hash.md5("abc"))) print(bytes.hex(hash.sha1("abc"))) print(bytes.hex(hash.sha256("abc")))`,
			Want: "900150983cd24fb0d6963f7d28e17f72\na9993e364706816aba3e25717850c26c9cd0d89d\nba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"},
		{Name: "HMAC (RFC 2202, 2)", Script: `print(bytes.hex(hash.hmac("md5", "Jefe", "what do ya want for nothing?")))`, Want: "750c783e6ab0b503eaa86e310a5db738"},
	})
}
