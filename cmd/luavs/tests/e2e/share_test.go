package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
)

func TestThePageShowsDirectorsAndVotes(t *testing.T) {
	servertest.Installed(t, "chromium", "etcd-server")
	etcd := etcdtest.Etcd(t, "http", "")
	var daemon *api.Client
	var processes []*exec.Cmd
	for i, name := range []string{"good", "good", "bad"} { // the code must be the same, or they would not vote together
		policy := writeTemp(t, fmt.Sprintf(`virtual_server "10.0.0.1:80" { real_server "127.77.1.1:80" { name = %q },
			check = check.lua { every = 0.1, function(rs) return rs.name == "good", %q end } }`, name, markup))
		var process *exec.Cmd
		daemon, process, _ = startProxy(t, policy, 1, "--dataplane", "memory", "--dashboard", servertest.Port(t).String(),
			"--director", fmt.Sprint("lb", i), "--share", "etcd="+etcd, "--share", "insecure=true", "--share", "lease=30s")
		processes = append(processes, process)
	}
	key, err := daemon.Keys(t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t)
	b.call("Page.navigate", object{"url": key.URL})
	b.shows("verdict", "lb2 runs 1 of 1 check; 3 directors: lb0, lb1, lb2")
	b.enter(".pool h2 a", "")
	b.enter("#servers .discloser", "")
	b.shows("side", "lb0 votes up")
	b.shows("side", "lb2 votes down: "+markup)
	b.shows("problems", "lb2 is outvoted on most of its checks")

	socket := processes[0].Args[5]
	drain := []string{"drain", "127.77.1.1:80", "--wait-cluster", "--listen", socket}
	var out strings.Builder
	if code := run(drain, &out, &out); code != 0 || !strings.Contains(out.String(), "was removed on all directors from tcp 10.0.0.1:80") {
		t.Fatalf("exit code %d: %s", code, &out)
	}
	processes[1].Process.Signal(os.Interrupt)
	processes[1].Wait()
	b.shows("side", "The drain is unconfirmed: lb1 has recently left")
	if code := run(drain, &out, &out); code != 1 || !strings.Contains(out.String(), "lb1 has recently left") {
		t.Errorf("exit code %d: %s", code, &out)
	}
}
