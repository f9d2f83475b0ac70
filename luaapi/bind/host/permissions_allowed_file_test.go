package host

import (
	"fmt"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

func TestAFileOfAWorldIsReadBelowItsRootUpToALimit(t *testing.T) {
	h := &Host{Allow: Permissions{Folders: []string{"/"}}, Mocks: &Mocks{Root: t.TempDir()}}
	checktest.Write(t, h.Mocks.Root+"/environ", []byte("12345"))
	file, err := h.File("/environ")
	if err != nil {
		t.Fatal(err)
	}

	text, err := file.Read(5)
	if text != "12345" || err != nil {
		t.Errorf("at the limit: got %q, %v; want the content", text, err)
	}
	_, err = file.Read(4)
	if !strings.Contains(fmt.Sprint(err), "larger than max") {
		t.Errorf("above the limit: got %v, want an error that names max", err)
	}
}
