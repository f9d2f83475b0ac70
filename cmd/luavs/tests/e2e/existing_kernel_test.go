//go:build kernel

package e2e

import (
	"strings"
	"testing"

	"luavs/engine/model/problem"
)

// TestExtendedKernelExistingServiceIsRefused declares a service that another program has created, with
// existing = "refuse". After a restart, the daemon still owns its own services.
func TestExtendedKernelExistingServiceIsRefused(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	l.sh("ipvsadm -A -t %[1]s -s sh; ipvsadm -a -t %[1]s -r 192.168.31.103:80 -m -w 7", vipAddr)
	before := l.rules()
	policy := l.policy("web.lua", strings.Replace(policyText(1), "scheduler", `existing = "refuse", scheduler`, 1))
	d := l.run(policy)
	d.awaitProblem(problem.ServiceForeign)
	d.awaitResyncs(1)
	if now := l.rules(); now != before {
		t.Errorf("the table was\n%s and is\n%s", before, now)
	}
	l.sh("ipvsadm -D -t " + vipAddr)
	d.serving("web1", "web2")
	l.askMany(10)
	d.end()
	d = l.run(policy)
	d.serving("web1", "web2")
	if p := d.service().Problem; p != "" {
		t.Errorf("after a restart: %s", p)
	}
	l.stop("web1")
	d.serving("web2") // it is in force
}
