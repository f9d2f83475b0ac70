//go:build kernel

package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestKernelTakesOverFromKeepalived ends keepalived as docs/migration/keepalived.md says: stopped
// first, so that none of its processes deletes the services.
func TestKernelTakesOverFromKeepalived(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	conf := filepath.Join(l.dir, "keepalived.conf")
	if err := os.WriteFile(conf, []byte(`virtual_server 10.10.31.100 80 {
  delay_loop 1
  lb_algo wrr
  lb_kind NAT
  protocol TCP
  real_server 192.168.31.101 80 {
    TCP_CHECK { connect_timeout 1 }
  }
  real_server 192.168.31.102 80 {
    TCP_CHECK { connect_timeout 1 }
  }
}
`), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := keepalived(conf)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatalf("keepalived (apt-get install keepalived): %v", err)
	}
	group := -cmd.Process.Pid
	t.Cleanup(func() { syscall.Kill(group, syscall.SIGKILL) })
	l.prints("keepalived", `-A -t 10.10.31.100:80 -s wrr
-a -t 10.10.31.100:80 -r 192.168.31.101:80 -m -w 1
-a -t 10.10.31.100:80 -r 192.168.31.102:80 -m -w 1
`)

	h := l.history()
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		if err := syscall.Kill(group, signal); err != nil {
			t.Fatal(err)
		}
	}
	cmd.Wait()
	d := l.run(l.policy("web.lua", `require "keepalived"
virtual_server "10.10.31.100 80" {
  delay_loop (1), lb_algo "wrr", lb_kind "NAT", protocol "TCP",
  real_server "192.168.31.101 80" { TCP_CHECK { connect_timeout (1) } },
  real_server "192.168.31.102 80" { TCP_CHECK { connect_timeout (1) } },
}`))
	d.serving("web1", "web2")
	l.askMany(10)
	h.quiet("while LuaVS took over,")
}
