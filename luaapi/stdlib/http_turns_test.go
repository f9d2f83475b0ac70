package stdlib_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/luaapi/scripttest"
	"luavs/luaapi/vm"
)

// A waitCounter counts how often a task releases the VM lock.
type waitCounter int

func (c *waitCounter) Waits(string, int) { *c++ }
func (c *waitCounter) Continues()        {}

func TestOtherTasksRunWhileAFewKilobytesOfJSONAreDecoded(t *testing.T) {
	for padding, want := range map[int]waitCounter{100: 1, 5000: 2} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, strings.Repeat(" ", padding)+"[7]")
		}))
		t.Cleanup(server.Close)
		b := scripttest.New(t)
		b.Set("page", server.URL)
		var waits waitCounter

		got, err := b.Run(t, vm.WithWaitWatcher(t.Context(), &waits), `print(http.get(page, { timeout = "3m" }):json()[1])`)

		if err != nil || got != "7" || waits != want {
			t.Errorf("%d bytes: got %q and %v after %d waits, want 7 after %d", padding, got, err, waits, want)
		}
	}
}
