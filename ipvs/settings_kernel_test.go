//go:build kernel

package ipvs_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func testTimeouts(t *testing.T, c *ipvs.Client) {
	ipvsadm(t, "--set 901 121 301")
	got, err := c.Timeouts()
	must(t, err)
	expect(t, "timeouts", got, ipvs.Timeouts{TCP: 901 * time.Second, TCPFIN: 121 * time.Second, UDP: 301 * time.Second})

	must(t, c.SetTimeouts(ipvs.Timeouts{TCPFIN: 77 * time.Second}))
	expectPrinted(t, `901 77 301`, "-Ln", "--timeout")
}

func expectDaemons(t *testing.T, c *ipvs.Client, want ...ipvs.Daemon) {
	t.Helper()
	got, err := c.Daemons()
	must(t, err)
	expect(t, "daemons", got, want)
}

func testDaemons(t *testing.T, c *ipvs.Client) {
	addIPv6Link(t)
	master := ipvs.Daemon{
		Role: ipvs.Master, Interface: "d0", SyncID: 5, MaxLen: 1000,
		Group: netip.MustParseAddr("ff05::81"), Port: 9000, TTL: 7,
	}
	backup := ipvs.Daemon{
		Role: ipvs.Backup, Interface: "lo", SyncID: 9, MaxLen: 2000,
		Group: netip.MustParseAddr("224.0.0.99"), Port: 9001, TTL: 3,
	}

	ipvsadm(t, "--start-daemon master --mcast-interface d0 --syncid 5 --sync-maxlen 1000 "+
		"--mcast-group ff05::81 --mcast-port 9000 --mcast-ttl 7")
	expectDaemons(t, c, master)

	must(t, c.StartDaemon(backup))
	const backupLine = "backup sync daemon (mcast=lo, syncid=9, maxlen=2000, group=224.0.0.99, port=9001, ttl=3)"
	expectPrinted(t, regexp.QuoteMeta(backupLine), "-Ln", "--daemon")

	ipvsadm(t, "--stop-daemon backup")
	expectDaemons(t, c, master)

	must(t, c.StopDaemon(ipvs.Master))
	expect(t, "daemons that ipvsadm prints", ipvsadm(t, "-Ln --daemon"), "")
}

// The kernel does not answer if a daemon is stopped before it ran. To wait for that answer would end in an error.
func TestKernelDaemonsThatStopBeforeTheyRunDoNotHang(t *testing.T) {
	c := dial(t)
	d := ipvs.Daemon{Role: ipvs.Master, Interface: "lo"}

	for range 20 {
		must(t, c.StartDaemon(d))
		must(t, c.StopDaemon(ipvs.Master))
	}

	expectDaemons(t, c)
}

func TestKernelInfoIsWhatIpvsadmPrints(t *testing.T) {
	c := dial(t)
	info, err := c.Info()
	must(t, err)
	expectPrinted(t, regexp.QuoteMeta(fmt.Sprintf("version %s (size=%d)", info.Version, info.ConnectionTable)), "-Ln")
}

// TestKernelHasTheListedVariables compares the variables of the kernel with those of the list.
func TestKernelHasTheListedVariables(t *testing.T) {
	c := dial(t)
	names := strings.Fields(ipvstest.Command(t, "ls", "/proc/sys/net/ipv4/vs"))

	// Linux 7.2 has these too. They work without being listed.
	isKnown := map[string]bool{"conn_lfactor": true, "conn_max": true, "svc_lfactor": true}
	for _, s := range ipvs.Sysctls() {
		isKnown[s.Name] = true
		if s.Needs == "" {
			expect(t, "the kernel has "+s.Name, slices.Contains(names, s.Name), true)
		}
	}
	for _, name := range names {
		expect(t, name+" is known", isKnown[name], true)
		value, err := c.Sysctl(name)
		must(t, err)
		err = c.SetSysctl(name, value)
		needsFirstNamespace := name == "debug_level" && errors.Is(err, fs.ErrPermission)
		if !needsFirstNamespace {
			expectError(t, "setting the kernel's own value", err, nil)
		}
	}
}
