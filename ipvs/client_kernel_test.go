//go:build kernel

package ipvs_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestTheKernelRejectsInvalidChangesWithTheSameErrno(t *testing.T) {
	ipvs.SendFaults(t, dial(t))
}

// The kernel keeps the forwarding method even if the address belongs to the director.
func TestKernelKeepsTheForwardingMethodOfLocalAddresses(t *testing.T) {
	c := dial(t)
	ipvstest.Command(t, "ip", "addr", "add", "10.0.0.9/32", "dev", "lo")
	apply(t, c, "-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80 -l", "-a -t 10.0.0.1:80 -r 10.0.0.9:81 -m")
	apply(t, c, "-e -t 10.0.0.1:80 -r 10.0.0.9:80 -m", "-e -t 10.0.0.1:80 -r 10.0.0.9:81 -g")

	const want = `-A -t 10.0.0.1:80 -s rr
-a -t 10.0.0.1:80 -r 10.0.0.9:80 -m -w 1
-a -t 10.0.0.1:80 -r 10.0.0.9:81 -g -w 1
`
	expect(t, "table", tableText(t, c), want)
}

func TestKernelClientSurvivesAReloadOfTheModule(t *testing.T) {
	c := dial(t)

	unload(t)
	expect(t, "table", tableText(t, c), "")

	unload(t)
	apply(t, c, "-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80 -m")
	entry, err := c.Service(ipvs.AddrKey(ipvs.TCP, addr("10.0.0.1:80")))
	must(t, err)
	expect(t, "scheduler", entry.Scheduler, "rr")
}

// unload removes ip_vs and the modules that use it. Network namespaces of earlier tests use it
// until the kernel has deleted them.
func unload(t *testing.T) {
	t.Helper()
	servertest.Await(t, func() error {
		loaded, err := os.ReadFile("/proc/modules")
		if err != nil {
			return err
		}
		var names []string
		for line := range strings.Lines(string(loaded)) {
			if name := strings.Fields(line)[0]; name == "ip_vs" || strings.HasPrefix(name, "ip_vs_") {
				names = append(names, name)
			}
		}
		if len(names) == 0 {
			return nil
		}
		out, err := exec.Command("modprobe", append([]string{"-r"}, names...)...).CombinedOutput()
		return fmt.Errorf("modprobe -r %v: %v: %s", names, err, out)
	})
}

func TestKernelErrorsNameTheMissingPermission(t *testing.T) {
	c := dial(t)
	dropNetAdmin(t)

	_, dialErr := ipvs.Dial()
	_, tableErr := c.Table()
	applyErrs := c.Apply(oneService(0))

	expectError(t, "Dial", dialErr, fs.ErrPermission)
	expectMessage(t, "Dial", dialErr, "CAP_NET_ADMIN")
	expectError(t, "Table", tableErr, fs.ErrPermission)
	expectError(t, "Apply", only(t, applyErrs), fs.ErrPermission)
}

// dropNetAdmin takes CAP_NET_ADMIN from this thread until the test ends.
func dropNetAdmin(t *testing.T) {
	t.Helper()
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var original [2]unix.CapUserData
	must(t, unix.Capget(&header, &original[0]))
	t.Cleanup(func() { must(t, unix.Capset(&header, &original[0])) })

	reduced := original
	reduced[0].Effective &^= 1 << unix.CAP_NET_ADMIN
	must(t, unix.Capset(&header, &reduced[0]))
}

func TestKernelCountsConnectionsAndBytes(t *testing.T) {
	c := dial(t)
	key := ipvs.AddrKey(ipvs.TCP, addr("127.0.0.2:8080"))
	server := serve(t, "tcp", "127.0.0.1:0")
	apply(t, c, "-A -t 127.0.0.2:8080 -s rr", fmt.Sprintf("-a -t 127.0.0.2:8080 -r %v -m", server))

	connect(t, "tcp", key.Addr.String(), 0, "")
	expect(t, "active connections", onlyDestination(t, c, key).Active, 1)
	servertest.Await(t, func() error { return counted(c, key, 1) })

	must(t, c.Zero(key))
	expectError(t, "counters after Zero", counted(c, key, 0), nil)
}

// counted returns an error unless a service and its destination have counted n connections.
func counted(c *ipvs.Client, key ipvs.ServiceKey, n uint64) error {
	table, err := c.Table(key)
	if err != nil {
		return err
	}
	service := table[0].Stats
	destination := table[0].Destinations[0].Stats
	if service.Connections != n || destination.Connections != n {
		return fmt.Errorf("got %+v and %+v, want %d connections", service, destination, n)
	}
	hasHandshake := service.InPackets >= 2 && destination.InBytes > 0
	if n > 0 && !hasHandshake {
		return fmt.Errorf("got %+v and %+v, want the packets of a handshake", service, destination)
	}
	return nil
}

func TestKernelListsTwentyThousandDestinations(t *testing.T) {
	const count = 20000
	c := dial(t)
	changes := oneService(count)
	must(t, c.Apply(changes)...)

	list := destinations(t, c, changes[0].Service.ServiceKey)

	expect(t, "destinations", len(list), count)
}
