package hosttest

import (
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// UnitFile is the path of the shipped unit.
var UnitFile = doctest.Path("luavs.service")

// Unit returns the settings of a section of docs/luavs.service.
func Unit(t *testing.T, section string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(UnitFile)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	in := ""
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			in = strings.Trim(line, "[]")
		} else if name, value, ok := strings.Cut(line, "="); ok && in == section && !strings.HasPrefix(name, "#") {
			found[name] = value
		}
	}
	return found
}
