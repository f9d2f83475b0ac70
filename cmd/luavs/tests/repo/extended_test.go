package repo

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Without the call, a plain go test would run an extended test. Kernel tests have a build tag that keeps them out.
func TestEachExtendedTestSkipsItself(t *testing.T) {
	extendedTest := regexp.MustCompile(`(?m)^func (TestExtended\w*)\(t \*testing\.T\) \{\s*(\S+)`)
	for _, path := range goFiles(t) {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(string(source), "//go:build kernel") {
			continue
		}
		for _, found := range extendedTest.FindAllStringSubmatch(string(source), -1) {
			name, firstStatement := found[1], found[2]
			if firstStatement != "servertest.Extended(t)" {
				t.Errorf("%s: %s must begin with servertest.Extended(t)", path, name)
			}
		}
	}
}
