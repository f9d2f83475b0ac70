//go:build kernel

package e2e

import (
	"strings"
	"testing"
)

func TestKernelScriptExample(t *testing.T) {
	l := newLab(t)
	out, err := luavs("exec", "../../../../examples/ipvs-script/service.lua").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const want = `-A -t 10.0.0.1:80 -s wrr
-a -t 10.0.0.1:80 -r 192.168.0.1:80 -m -w 1
-a -t 10.0.0.1:80 -r 192.168.0.2:80 -m -w 3
`
	if got := l.sh("ipvsadm -Sn"); got != want {
		t.Errorf("ipvsadm -Sn prints\n%swant\n%s", got, want)
	}
}

// TestExtendedKernelKeepalivedStyleWithoutServers runs examples/keepalived-style without any of its servers.
// After the first checks, one service has the sorry server, and the other has none.
func TestExtendedKernelKeepalivedStyleWithoutServers(t *testing.T) {
	l := newLab(t)
	l.run("../../../../examples/keepalived-style/policy.lua")
	const want = `-A -t 10.0.0.1:80 -s wlc -p 300
-a -t 10.0.0.1:80 -r 192.168.0.9:80 -g -w 1
-A -t 10.0.0.1:443 -s wlc
`
	eventually(t, "ipvsadm -Sn prints\n"+want, func() bool { return l.sh("ipvsadm -Sn") == want })
}

func TestKernelReportExample(t *testing.T) {
	l := newLab(t)
	l.sh(`ipvsadm -A -t 10.0.0.1:80 -s wrr
ipvsadm -a -t 10.0.0.1:80 -r 192.168.0.1:80 -m -w 3
ipvsadm -A -u 10.0.0.1:53
ipvsadm --start-daemon master --mcast-interface lo --syncid 4
ipvsadm --set 60 0 0`)
	t.Cleanup(func() { l.sh("ipvsadm --stop-daemon master") }) // it keeps the module in use
	out, err := luavs("exec", "../../../../examples/kernel-report/report.lua").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{
		"timeouts tcp 60s, ",
		"sync daemon: master on lo, group 224.0.0.81:8848, id 4\n",
		"tcp 10.0.0.1:80  wrr  0 connections, 0 a second\n  -> 192.168.0.1:80  nat  weight 3, 0 active, 0 inactive\n",
		"! udp 10.0.0.1:53: no destination with a weight above 0: ",
		"! udp 10.0.0.1:53: flows to a removed server are lost ",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the report lacks %q:\n%s", want, out)
		}
	}
}
