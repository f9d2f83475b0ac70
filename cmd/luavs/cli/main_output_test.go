package cli

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/engine/model/history"
	"luavs/internal/testkit/servertest"
)

func TestACommandWhoseOutputIsLostFails(t *testing.T) {
	atDaemon, atHistory := " --listen "+serveTwoServers(t, &atomic.Bool{}), " --listen "+serveOneEvent(t)
	fullDisk, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer fullDisk.Close()
	servertest.Await(t, func() error {
		return dispatch(strings.Fields("fit web"+atDaemon), Env{Out: io.Discard, Err: io.Discard, output: &checkedOutput{target: io.Discard}})
	})
	for line, want := range map[string]int{
		"fit web" + atDaemon:                  ExitOK,
		"version":                             ExitFailed,
		"help":                                ExitFailed,
		"lib":                                 ExitFailed,
		"exec --dataplane memory -e print(1)": ExitFailed,
		"exec --dataplane memory -e return":   ExitOK,
		"status --all" + atDaemon:             ExitFailed,
		"status --json" + atDaemon:            ExitFailed,
		"status --nagios" + atDaemon:          int(pluginUnknown),
		"weight a 2" + atDaemon:               ExitFailed,
		"events --json" + atHistory:           ExitFailed,
		"events -f" + atHistory:               ExitFailed,
	} {
		var errs strings.Builder

		code := Main(strings.Fields(line), Env{Out: fullDisk, Err: &errs})

		namesCause := strings.Count(errs.String(), "no space left") == 1
		if code != want || namesCause != (want == ExitFailed) {
			t.Errorf("%s: got the exit code %d and %q, want %d", line, code, &errs, want)
		}
	}
}

// serveOneEvent responds to every request with a history of one event.
func serveOneEvent(t *testing.T) (socket string) {
	socket = filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		json.NewEncoder(w).Encode(history.Found{Entries: []history.Entry{{}}})
	})}
	t.Cleanup(func() { server.Close() })
	go server.Serve(listener)
	return socket
}

func TestASlipInAScriptGetsAWarning(t *testing.T) {
	socket := serveTwoServers(t, &atomic.Bool{})
	for line, wantsWarning := range map[string]bool{
		"status --trouble nosuch": true,
		"status --trouble web":    false,
	} {
		var out, errs strings.Builder

		code := Main(append(strings.Fields(line), "--listen", socket), Env{Out: &out, Err: &errs})

		if code != ExitOK || strings.HasPrefix(errs.String(), "warning:") != wantsWarning {
			t.Errorf("%s: got the exit code %d and %q, want success, and a warning: %t", line, code, &errs, wantsWarning)
		}
	}
}
