package stdlib

import (
	"os/exec"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
)

// BenchmarkJSONDecode decodes the pages of make bench-checks: whole, whole as release 0.15.0 does, and one value.
func BenchmarkJSONDecode(b *testing.B) {
	L := lua.NewState()
	defer L.Close()
	codec := newJSONCodec(L)
	path, err := httpcheck.ParseJSONPath("components.db.status")
	if err != nil {
		b.Fatal(err)
	}
	for _, kib := range []string{"1", "5", "100"} {
		out, err := exec.Command("../../../checks/bench/page.sh", kib).Output()
		if err != nil {
			b.Fatal(err)
		}
		page := string(out)
		run := func(name string, decode func() (lua.LValue, error)) {
			b.Run(kib+"KiB/"+name, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if _, err := decode(); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		run("whole", func() (lua.LValue, error) { return codec.parse(L, page, maxJSONItems) })
		run("reference", func() (lua.LValue, error) { return referenceParse(codec, L, page, maxJSONItems) })
		run("path", func() (lua.LValue, error) { return codec.parseAt(L, page, path, maxJSONItems) })
	}
}
