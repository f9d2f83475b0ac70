//go:build kernel

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/api"
)

const reloads = 50

// breakage has functions that put a mistake into a policy.
var breakage = []func(text string) string{
	func(text string) string { return strings.Replace(text, "},", ",", 1) },
	func(text string) string { return strings.Replace(text, "scheduler", "schedular", 1) },
	func(text string) string { return text + "error('no')\n" },
	func(text string) string { return text[:len(text)/2] },
	func(string) string { return "" },
}

// TestExtendedKernelReloadsUnderLoad reloads a policy 50 times while clients send requests. Every
// second text has a mistake. Of the others, half change nothing, and half change a weight. No request
// may fail, the table is never empty, and the new weights are the only changes that the kernel gets.
func TestExtendedKernelReloadsUnderLoad(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	path := filepath.Join(l.dir, "policies", "web.lua")
	d := l.run(l.policy("web.lua", policyText(1)))
	d.serving("web1", "web2")
	load, h := l.clients(4), l.history()
	load.hear(t, "web1", 5)
	daemon := api.NewClient(d.socket)
	weight := 1

	for i := range reloads {
		text, broken := "", i%2 == 1
		switch {
		case broken:
			text = breakage[i/2%len(breakage)](policyText(100 + i))
		case i%4 == 0:
			text = fmt.Sprintf("%s-- nothing new, %d\n", policyText(weight), i)
		default:
			weight++
			text = policyText(weight)
		}
		l.policy("web.lua", text)
		if err := daemon.Reload(t.Context()); (err != nil) != broken {
			t.Errorf("reload %d of %s: %v", i, path, err)
		}
		want := 0
		if !broken && i%4 != 0 {
			want = 1
		}
		if got := h.news(); len(got) != want {
			t.Errorf("reload %d: %d changes of the kernel, want %d: %v", i, len(got), want, got)
		}
		if table := l.rules(); !strings.Contains(table, fmt.Sprintf("-r 192.168.31.101:80 -m -w %d\n", weight)) {
			t.Errorf("reload %d: no weight %d in\n%s", i, weight, table)
		}
		load.hear(t, "web1", 20)
	}
	load.stop()
	h.quiet("after the last reload")
	for _, r := range load.sent {
		if r.err != nil {
			t.Errorf("a request failed after %v: %v", r.ended.Sub(r.began), r.err)
		}
	}
	if tables := h.served(); tables != weight {
		t.Errorf("%d tables, want one for each of %d weights", tables, weight)
	}
	// The counters of a service that was deleted begin anew. A client that uses a
	// port again soon makes no new connection.
	eventually(t, "the service counts the requests", func() bool { // the kernel adds them up every 2 s
		return l.connections(vipKey()) >= len(load.sent)*9/10
	})
	t.Logf("%d requests, %d weights", len(load.sent), weight)
}

// TestExtendedKernelPolicyFilesAreRenamedUnderLoad renames a policy file while clients send requests. No
// request may fail, the kernel gets no change, and a server in maintenance stays there.
func TestExtendedKernelPolicyFilesAreRenamedUnderLoad(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	path := l.policy("web.lua", strings.Replace(policyText(1), `real_server "192.168.31.101:80"`, `real_server "192.168.31.103:80", real_server "192.168.31.101:80"`, 1))
	d := l.run(filepath.Dir(path))
	d.serving("web1", "web2", "web3")
	d.order("drain", "192.168.31.103:80")
	d.serving("web1", "web2")
	l.undisturbed(func(load *clients) {
		for _, name := range []string{"api.lua", "www.lua", "web.lua"} {
			renamed := filepath.Join(filepath.Dir(path), name)
			l.sh("mv %s %s", path, renamed)
			path = renamed
			eventually(t, "the policy has the file's name", func() bool {
				status, err := d.status()
				return err == nil && len(status.Policies) == 1 && status.Policies[0].Name == path && status.Policies[0].Services[0].Settled
			})
			load.hear(t, "web1", 20)
		}
	})
	d.serving("web1", "web2")
}

// TestKernelAllServersAreReplacedUnderLoad replaces all servers of a site by others again and again while
// clients send requests: by edits of the file, without and with a policy function, and by its source. No
// request may fail, the sorry server never comes in, and the table always has a server.
func TestKernelAllServersAreReplacedUnderLoad(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	list := filepath.Join(l.dir, "servers.json")
	text := func(servers, policy string) string {
		return fmt.Sprintf(`virtual_server "10.10.31.100:80" {
  scheduler = "rr", drain = "10s", check = check.http { path = "/", timeout = "1s" }, %s, %s
}`, servers, policy)
	}
	const web12, web3 = `real_server "192.168.31.101:80", real_server "192.168.31.102:80"`, `real_server "192.168.31.103:80"`
	const sorry = `policy = policy.standard { sorry_server = "192.168.31.109:80" }`
	d := l.run(l.policy("web.lua", text(web12, "")))
	d.serving("web1", "web2")
	load, h := l.clients(4), l.history()
	load.hear(t, "web1", 5)
	for _, policy := range []string{"", sorry} {
		l.policy("web.lua", text(web3, policy))
		h.sees("web3")
		load.hear(t, "web3", 20)
		l.policy("web.lua", text(web12, policy))
		h.sees("web1 web2")
		load.hear(t, "web2", 20)
	}
	for _, listed := range []string{`["192.168.31.101:80"]`, `["192.168.31.103:80"]`, `["192.168.31.102:80"]`} {
		if err := os.WriteFile(list, []byte(listed), 0o644); err != nil {
			t.Fatal(err)
		}
		l.policy("web.lua", text(fmt.Sprintf("servers_from = source.file { path = %q }", list), sorry))
		h.sees(hostOf(strings.Trim(listed, `[]"`)))
	}
	load.stop()
	for _, r := range load.sent {
		if r.err != nil {
			t.Errorf("a request failed after %v: %v", r.ended.Sub(r.began), r.err)
		}
	}
	h.served()
	if log := d.logged(); strings.Contains(log, "quorum lost") {
		t.Errorf("the quorum was lost:\n%s", log)
	}
	t.Logf("%d requests", len(load.sent))
}

// TestExtendedKernelPolicyFilesSwapUnderLoad exchanges the virtual servers of two policies while clients send
// requests. Whichever file the daemon reads first, no request may fail, and the kernel gets no change.
func TestExtendedKernelPolicyFilesSwapUnderLoad(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	texts := []string{policyText(1), `virtual_server "10.10.31.200:80" { real_server "192.168.31.101:80" }`}
	l.policy("a.lua", texts[0])
	d := l.run(filepath.Dir(l.policy("b.lua", texts[1])))
	d.serving("web1", "web2")
	l.undisturbed(func(load *clients) {
		for turn := 1; turn <= 4; turn++ {
			l.policy("a.lua", texts[turn%2])
			l.policy("b.lua", texts[1-turn%2])
			eventually(t, "the virtual servers are swapped", func() bool {
				status, err := d.status()
				if err != nil || len(status.Policies) != 2 || len(status.Problems) > 0 {
					return false
				}
				services := status.Policies[turn%2].Services // none while they are being handed over
				return len(services) > 0 && strings.Contains(services[0].Service, "10.10.31.100") && services[0].Settled
			})
			load.hear(t, "web1", 20)
		}
	})
	d.serving("web1", "web2")
}

// undisturbed makes a change while clients send requests. No request may fail, and the kernel must get
// no change.
func (l *lab) undisturbed(change func(load *clients)) {
	l.t.Helper()
	load, h := l.clients(4), l.history()
	load.hear(l.t, "web1", 5)
	change(load)
	load.stop()
	for _, r := range load.sent {
		if r.err != nil {
			l.t.Errorf("a request failed after %v: %v", r.ended.Sub(r.began), r.err)
		}
	}
	h.quiet("meanwhile")
}
