//go:build !race

// The race detector changes what a program allocates.

package source

import (
	"runtime"
	"strings"
	"testing"
)

func TestCostlyListsAreRefusedCheaply(t *testing.T) {
	fill := func(item string) string { return strings.Repeat(item, (maxSize-10)/len(item)) }
	for _, tt := range []struct {
		parse      format
		text, want string
	}{
		{(*listReader).readJSON, "[" + fill(`{"":0},`) + "0]", "! more than 262144 values"},
		{(*listReader).readJSON, "[" + strings.Repeat("0,", 100_000) + "0]", "! more than 10000 servers"},
		{(*listReader).readJSON, `[{"targets": [` + strings.Repeat(`"::1",`, 100_000) + "0]}]", "! more than 10000 servers"},
		{(*listReader).readJSON, strings.Repeat("[", 100_000), "! not valid JSON"},
		{(*listReader).readYAML, strings.Repeat("addr: ::1\nport: 80\nname: web\n", 2000), "! is repeated"},
		{(*listReader).readYAML, fill("- 0\n"), "! more than 131072 values"},
		{(*listReader).readCSV, fill(","), "! a line has more than 65536 bytes"},
		{(*listReader).readCSV, "addr\n" + fill("0\n"), "! more than 10000 servers"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := new(listReader).read([]byte(tt.text), tt.parse)
		runtime.ReadMemStats(&after)
		compare(t, "", err, tt.want)
		if mb := (after.TotalAlloc - before.TotalAlloc) >> 20; mb > 100 {
			t.Errorf("%.20q took %d MB", tt.text, mb)
		}
	}
}
