package stdlib_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/lua/vm"
)

// A waitCounter counts how often a task releases the VM lock.
type waitCounter int

func (c *waitCounter) Waits(string, int) { *c++ }
func (c *waitCounter) Continues()        {}

// Policies rely on this in statements such as total = total + #res:json().items.
func TestNoOtherTaskRunsWhileLessThan64kBOfJSONAreDecoded(t *testing.T) {
	for size, want := range map[int]waitCounter{100: 1, 5000: 1, 64<<10 - 1: 1, 64 << 10: 2} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, strings.Repeat(" ", size-len("[7]"))+"[7]")
		}))
		t.Cleanup(server.Close)
		b := luatest.New(t)
		b.Set("page", server.URL)
		var waits waitCounter

		got, err := b.Run(t, vm.WithWaitWatcher(t.Context(), &waits), `print(http.get(page, { timeout = "3m" }):json()[1])`)

		if err != nil || got != "7" || waits != want {
			t.Errorf("%d bytes: got %q and %v after %d waits, want 7 after %d", size, got, err, waits, want)
		}
	}
}

func TestParallelJSONLetsOtherTasksRunWhileAnyBodyIsDecoded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "[7]") }))
	t.Cleanup(server.Close)
	const format = `print(http.get(%q, { timeout = "3m", parallel_json = true }):json()[1])`
	var waits waitCounter

	got, err := luatest.New(t).Run(t, vm.WithWaitWatcher(t.Context(), &waits), fmt.Sprintf(format, server.URL))

	if err != nil || got != "7" || waits != 2 {
		t.Errorf("got %q and %v after %d waits, want 7 after 2", got, err, waits)
	}
}
