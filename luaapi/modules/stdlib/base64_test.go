package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestBase64(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "there and back", Script: `local t = base64.encode("a\0\255?>") print(t, base64.decode(t) == "a\0\255?>")`, Want: "YQD/Pz4=\ttrue"},
		{Name: "the alphabet of URLs", Script: `local t = base64.encode("\255\254?", { url = true }) print(t, #base64.decode(t, { url = true }))`, Want: "__4_\t3"},
		{Name: "without the end", Script: `print(base64.encode("a", { padding = false }), base64.decode("YQ", { padding = false }))`, Want: "YQ\ta"},
		{Name: "no base64", Script: `print(base64.decode("a?b="))`, Want: "nil\tnot base64: illegal base64 data at input byte 1"},
		{Name: "bits that nobody wrote", Script: `print(base64.decode("YR=="))`, Want: "nil\tnot base64: illegal base64 data at input byte 2"},
		{Name: "empty", Script: `print(#base64.encode(""), #base64.decode(""))`, Want: "0\t0"},
		{Name: "too long", Script: `base64.encode(("x"):rep(1000000))`, Err: "base64.encode: the result is longer than 1048576 bytes"},
		{Name: "misuse", Script: `base64.encode("", { pading = false })`, Err: `did you mean "padding"?`},
	})
}
