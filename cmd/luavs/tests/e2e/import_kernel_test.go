//go:build kernel

package e2e

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/cli"
)

// TestKernelImportChangesNothing runs keepalived on all configurations of the importer's tests. luavs plan on each
// imported policy must find the same services with the same servers.
func TestKernelImportChangesNothing(t *testing.T) {
	l := newLab(t)
	l.sh("ip addr add fd00:99::1/64 dev inner nodad")
	l.start("web1")
	l.start("web2")
	mailServer(t)
	l.sh("cp -r ../../../../luaapi/importer/keepalived/testdata %s/conf", l.dir)
	confs, err := filepath.Glob(l.dir + "/conf/*.conf")
	if err != nil || len(confs) < 25 {
		t.Fatalf("%d configurations, %v", len(confs), err)
	}
	together := ""
	for _, conf := range confs {
		if strings.HasPrefix(filepath.Base(conf), "braces-") { // what follows would belong to it
			text, err := os.ReadFile(conf)
			if err != nil {
				t.Fatal(err)
			}
			l.keepalivedIn(filepath.Base(conf)+".d", string(text))
			continue
		}
		together += "include " + conf + "\n"
	}
	l.keepalivedIn("together", together)

	for _, conf := range confs {
		t.Run(strings.TrimSuffix(filepath.Base(conf), ".conf"), func(t *testing.T) {
			l.t = t
			l.importChangesNothing(conf)
		})
	}
	l.t = t
}

func TestExtendedKernelImportOfIpvsadmAndLdirectord(t *testing.T) {
	l := newLab(t)
	l.sh("ip addr add fd00:99::1/64 dev inner nodad; cd %s; ipvsadm -R <saved.rules; sh start.sh start", importSamples)
	l.importChangesNothing(importSamples + "saved.rules")
	l.importChangesNothing(importSamples + "start.sh")

	l.start("web1")
	l.start("web2")
	cmd := exec.Command("/usr/sbin/ldirectord", "--debug", importSamples+"farm.cf", "start") // in the foreground, without a log file
	if err := cmd.Start(); err != nil {
		t.Fatalf("ldirectord (apt-get install ldirectord): %v", err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	l.importChangesNothing(importSamples+"farm.cf", "--probe")
}

// importChangesNothing waits until the kernel has what the policy for a configuration wants.
func (l *lab) importChangesNothing(conf string, flags ...string) {
	t := l.t
	var policy, notes bytes.Buffer
	if code := run([]string{"import", conf}, &policy, &notes); code != cli.ExitOK {
		t.Errorf("luavs import: exit code %d", code)
	}
	path := l.policy(t.Name()+".lua", policy.String())
	changes := ""
	defer func() {
		if t.Failed() {
			t.Logf("%s\n%s\n%s", policy.String(), notes.String(), changes)
		}
	}()
	eventually(t, "nothing to change", func() bool {
		var out, errs bytes.Buffer
		run(append([]string{"plan", "--allow-exec", "--exec-user", "root", "--allow-files", "/", path}, flags...), &out, &errs)
		changes = out.String() + errs.String()
		return strings.HasSuffix(out.String(), "nothing to change\n")
	})
}

// mailServer answers the checkers for SMTP.
func mailServer(t *testing.T) {
	serveConversations(t, ":2525", func(c net.Conn) {
		io.WriteString(c, "220 mail.example.org\r\n")
		for in := bufio.NewScanner(c); in.Scan(); {
			io.WriteString(c, "250 mail.example.org\r\n")
		}
	})
}
