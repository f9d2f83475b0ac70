package cli

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// The outputs have local times, which must not depend on the zone of the machine.
func init() { time.Local = time.UTC }

// incidentCommands are what an operator types during the incident.
var incidentCommands = []string{
	"top --once",
	"status",
	"status payments",
	"status checkout",
	"status search",
	"status images",
	"status accounts",
	"events --since 290s",
	"events --server checkout-api-production-03",
	"why checkout-api-production-02",
	"why search-frontend-production-01",
	"why payments-gateway-eu-central",
	"why accounts-service-eu-central",
	"drain search-*",
}

// TestOutputsOfAnIncident keeps whole outputs, so that a change shows as a reader would see it. Run it with -update, and
// read the difference.
func TestOutputsOfAnIncident(t *testing.T) {
	t.Chdir("testdata/incident")
	t.Setenv("LC_ALL", "C")
	synctest.Test(t, func(t *testing.T) {
		socket := serveIncident(t)
		for _, size := range []string{"80x24", "160x50", "pipe"} {
			t.Setenv(terminal.SizeVariable, size)
			var out strings.Builder
			for _, line := range incidentCommands {
				fmt.Fprintf(&out, "$ luavs %s\n", line)
				Main(append(strings.Fields(line), "--listen", socket), Env{Out: &out, Err: &out})
				fmt.Fprintln(&out)
			}
			compareWithGolden(t, size+".golden", out.String())
		}
	})
}

// serveIncident runs site.lua for five minutes, and returns the admin socket. Virtual time stands still while that is open.
func serveIncident(t *testing.T) (socket string) {
	t.Helper()
	time.Sleep(time.Until(time.Date(2026, time.March, 14, 3, 0, 0, 0, time.Local)))
	config := daemon.Config{
		Policies: []string{"site.lua"}, Director: "lb1", Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: time.Minute,
	}
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
	server, run, err := daemon.Simulate(config, daemon.Surroundings{Mocks: &host.Mocks{}}, ipvs.NewMemory(), log)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { run(t.Context()) })

	time.Sleep(3 * time.Minute)
	command := request.Command{Do: request.DoMaintenance, Server: "images-cache-production-02", Why: "bad disk"}.From("root")
	_, err = server.Command(t.Context(), command)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * time.Minute)
	synctest.Wait()

	socket = filepath.Join(t.TempDir(), "s")
	listener, err := api.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	running.Go(func() { server.Serve(t.Context(), listener) })
	return socket
}

func compareWithGolden(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		err := os.WriteFile(path, []byte(got), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s differs; if that is intended, use -update (-want +got):\n%s", path, diff)
	}
}
