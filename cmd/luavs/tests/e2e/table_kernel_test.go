//go:build kernel

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/ipvs"
)

// The lab reads IPVS with the client, because to start ipvsadm for each look costs more than the rest of a test. The
// tests of package ipvs compare the two.

// ipvsOn connects to the IPVS of a host until the test ends.
func (l *lab) ipvsOn(host string) (kernel *ipvs.Client) {
	l.t.Helper()
	var err error
	failed := l.threadsOf(host)(func() { kernel, err = ipvs.Dial() })
	if failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	l.t.Cleanup(func() { kernel.Close() })
	return kernel
}

// establishedOn returns the addresses of the clients that have a connection in the IPVS of a host.
func (l *lab) establishedOn(host string) map[string]bool {
	l.t.Helper()
	kernel := l.ipvsOn(host)
	clients := map[string]bool{}
	var readError error
	failed := l.threadsOf(host)(func() { // only a thread of the host sees its connections
		for c, err := range kernel.Connections(ipvs.ConnectionFilter{State: "ESTABLISHED"}) {
			clients[c.Client.String()], readError = true, err
		}
	})
	if failed != nil || readError != nil {
		l.t.Fatal(failed, readError)
	}
	return clients
}

// withIPVS connects to the IPVS of the director for one call, so that tests may unload its module.
func (l *lab) withIPVS(use func(*ipvs.Client) error) {
	l.t.Helper()
	kernel, err := ipvs.Dial()
	if err != nil {
		l.t.Fatal(err)
	}
	defer kernel.Close()
	if err := use(kernel); err != nil {
		l.t.Fatal(err)
	}
}

// loadIPVS makes the kernel load the module, which creates its sysctls.
func (l *lab) loadIPVS() { l.withIPVS(func(*ipvs.Client) error { return nil }) }

// clearIPVS also ends the connections and resets their timeouts. Otherwise a client of the next test that got
// the same port would be sent to the server of this one.
func (l *lab) clearIPVS() {
	defaults := ipvs.Timeouts{TCP: 15 * time.Minute, TCPFIN: 2 * time.Minute, UDP: 5 * time.Minute}
	l.sysctl("net.ipv4.vs.expire_nodest_conn", 1)
	l.withIPVS(func(kernel *ipvs.Client) error { return errors.Join(kernel.Flush(), kernel.SetTimeouts(defaults)) })
	l.sysctl("net.ipv4.vs.expire_nodest_conn", 0)
}

// table returns some services of the director, or all.
func (l *lab) table(keys ...ipvs.ServiceKey) (table ipvs.Table) {
	l.t.Helper()
	l.withIPVS(func(kernel *ipvs.Client) (err error) {
		table, err = kernel.Table(keys...)
		return err
	})
	return table
}

// rules returns the table in the format of ipvsadm -Sn.
func (l *lab) rules() string {
	l.t.Helper()
	return l.table().String()
}

// destinations returns those of the virtual server.
func (l *lab) destinations() (all []ipvs.DestinationEntry) {
	l.t.Helper()
	for _, service := range l.table(vipKey()) {
		all = append(all, service.Destinations...)
	}
	return all
}

// hosts returns the names of the destinations, sorted. One with weight 0 is shown as "web1=0".
func (l *lab) hosts() (names []string) {
	l.t.Helper()
	for _, d := range l.destinations() {
		name := hostOf(d.Addr.String())
		if d.Weight == 0 {
			name += "=0"
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// holds waits until the virtual server has exactly these hosts.
func (l *lab) holds(want ...string) {
	l.t.Helper()
	eventually(l.t, fmt.Sprint("IPVS has ", want), func() bool { return slices.Equal(l.hosts(), want) })
}

// weightsByHost returns the weights of the destinations, such as "web1=0 web2=1".
func (l *lab) weightsByHost() string {
	l.t.Helper()
	var weights []string
	for _, d := range l.destinations() {
		weights = append(weights, fmt.Sprintf("%s=%d", hostOf(d.Addr.String()), d.Weight))
	}
	slices.Sort(weights)
	return strings.Join(weights, " ")
}

// weighs waits until the destinations have these weights.
func (l *lab) weighs(want string) {
	l.t.Helper()
	eventually(l.t, "IPVS has "+want, func() bool { return l.weightsByHost() == want })
}

// expectWeights checks the weights without waiting. It is for changes that a command makes before it returns, which
// a wait would also accept from the next resync.
func (l *lab) expectWeights(want string) {
	l.t.Helper()
	if got := l.weightsByHost(); got != want {
		l.t.Fatalf("IPVS has %s, want %s", got, want)
	}
}
