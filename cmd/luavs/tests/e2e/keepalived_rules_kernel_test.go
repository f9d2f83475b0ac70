//go:build kernel

package e2e

import (
	"bufio"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// TestExtendedKernelKeepalivedRules runs keepalived and LuaVS with one configuration. Both must run the same
// scripts at each start, and say the same to servers.
func TestExtendedKernelKeepalivedRules(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	heard := filepath.Join(l.dir, "heard")
	up := l.program("up", "echo up >>"+heard)
	ran := func(times int) func() bool {
		return func() bool {
			text, _ := os.ReadFile(heard)
			return string(text) == strings.Repeat("up\n", times)
		}
	}
	said := make(chan string, 100)
	http := speaks(t, "", "HTTP/1.0 200 OK\r\n\r\n", said)
	smtp := speaks(t, "220 mail.example ESMTP\r\n", "250 mail.example\r\n", said)

	end := l.keepalived(`global_defs {
  script_user root
}
virtual_server 10.10.31.100 80 {
  delay_loop 1
  lb_algo rr
  lb_kind NAT
  protocol TCP
  quorum_up ` + up + `
  real_server 192.168.31.101 80 {
    HTTP_GET {
      url {
        path /healthz
      }
      connect_ip 127.0.0.1
      connect_port ` + http + `
    }
    SMTP_CHECK {
      connect_ip 127.0.0.1
      connect_port ` + smtp + `
    }
  }
}`)
	want := firstWords(t, said)
	eventually(t, "keepalived runs quorum_up", ran(1))
	end()

	d := l.run(l.policy("policy.lua", `require "keepalived"
virtual_server "10.10.31.100 80" {
  delay_loop (1), lb_algo "rr", lb_kind "NAT", protocol "TCP", quorum_up "`+up+`",
  real_server "192.168.31.101 80" {
    HTTP_GET { url { path "/healthz" }, connect_ip "127.0.0.1", connect_port (`+http+`) },
    SMTP_CHECK { connect_ip "127.0.0.1", connect_port (`+smtp+`) },
  },
}`), "--allow-exec", "--exec-user", "root")
	if got := firstWords(t, said); got != want {
		t.Errorf("LuaVS says\n%s\nkeepalived says\n%s", got, want)
	}
	eventually(t, "LuaVS runs quorum_up", ran(2))
	d.restart(syscall.SIGTERM)
	eventually(t, "LuaVS runs quorum_up after a restart", ran(3))
}

// speaks runs a server that greets, and answers each line that begins a conversation or follows the
// greeting. It returns its port.
func speaks(t *testing.T, greeting, answer string, said chan<- string) (port string) {
	t.Helper()
	return serveConversations(t, "127.0.0.1:0", func(c net.Conn) {
		c.Write([]byte(greeting))
		in := bufio.NewReader(c)
		line, _ := in.ReadString('\n')
		select {
		case said <- strings.TrimSpace(line):
		default:
		}
		for greeting == "" && strings.TrimSpace(line) != "" { // the header of a request
			line, _ = in.ReadString('\n')
		}
		c.Write([]byte(answer))
		if greeting != "" {
			in.ReadString('\n')
		}
	})
}

// firstWords returns what the HTTP and the SMTP server heard first, after it dropped what they heard
// before.
func firstWords(t *testing.T, said chan string) string {
	t.Helper()
	for len(said) > 0 {
		<-said
	}
	var web, mail string
	for web == "" || mail == "" {
		select {
		case line := <-said:
			if strings.HasPrefix(line, "GET") {
				web = line
			} else {
				mail = line
			}
		case <-time.After(servertest.Patience):
			t.Fatalf("heard only %q and %q", web, mail)
		}
	}
	return web + "\n" + mail
}
