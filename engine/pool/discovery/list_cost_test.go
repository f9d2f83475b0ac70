//go:build !race

// The race detector changes what a program allocates.

package discovery

import (
	"runtime"
	"strings"
	"testing"
)

func TestCostlyListsAreRefusedCheaply(t *testing.T) {
	fill := func(item string) string { return strings.Repeat(item, (maxSize-10)/len(item)) }
	for _, tt := range []struct {
		extension, text, want string
	}{
		{".json", "[" + fill(`{"":0},`) + "0]", "! more than 262144 values"},
		{".json", "[" + strings.Repeat("0,", 100_000) + "0]", "! more than 10000 servers"},
		{".json", `[{"targets": [` + strings.Repeat(`"::1",`, 100_000) + "0]}]", "! more than 10000 servers"},
		{".json", strings.Repeat("[", 100_000), "! not valid JSON"},
		{".yaml", strings.Repeat("addr: ::1\nport: 80\nname: web\n", 2000), "! is repeated"},
		{".yaml", fill("- 0\n"), "! more than 131072 values"},
		{".csv", fill(","), "! a line has more than 65536 bytes"},
		{".csv", "addr\n" + fill("0\n"), "! more than 10000 servers"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := new(listReader).read(tt.extension, []byte(tt.text))
		runtime.ReadMemStats(&after)
		compare(t, "", err, tt.want)
		if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; mb > 100 {
			t.Errorf("%.20q took %d MB, want at most 100", tt.text, mb)
		}
	}
}
