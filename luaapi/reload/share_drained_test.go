//go:build !mutate

package reload

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/status"
	"luavs/ipvs"
)

// expectDrainOfFirst waits, and checks the progress of the drain of server 1: which directors are pending, and why
// the progress is unknown, if it is.
func (d *director) expectDrainOfFirst(wait time.Duration, pending, unknown string) {
	d.Helper()
	d.expectProgress(d.firstServiceAfter(wait).Servers[0].ClusterDrain, pending, unknown)
}

// expectDrainOfClosure is like expectDrainOfFirst, but for all servers of a closed virtual server.
func (d *director) expectDrainOfClosure(wait time.Duration, pending, unknown string) {
	d.Helper()
	d.expectProgress(d.firstServiceAfter(wait).ClusterDrain, pending, unknown)
}

func (d *director) firstServiceAfter(wait time.Duration) status.ServiceStatus {
	d.Helper()
	time.Sleep(wait)
	all, err := d.set.engine.Status(d.Context())
	must(d, err)
	return all.Policies[0].Services[0]
}

func (d *director) expectProgress(got *cluster.DrainProgress, pending, unknown string) {
	d.Helper()
	if got == nil {
		d.Fatalf("director %s shows no progress", d.name)
	}
	reasons := strings.Join(got.Unknown, "; ")
	if !slices.Equal(got.Pending, strings.Fields(pending)) || !mentions(reasons, unknown) {
		d.Fatalf("director %s shows %+v, want pending %q and unknown %q", d.name, got, pending, unknown)
	}
}

// connectToFirst sets the number of connections that server 1 has on this director.
func (d *director) connectToFirst(active uint32) {
	d.Helper()
	key, err := ipvs.ParseServiceKey("tcp 10.0.0.1:80")
	must(d, err)
	must(d, d.SetConnections(key, netip.MustParseAddrPort("10.1.0.1:80"), active, 0))
}

func TestShareDrainIsPendingWhileADirectorHasConnections(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[2].connectToFirst(5)
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(time.Minute, "2", "")
		s.lb[1].expectDrainOfFirst(0, "2", "")
		s.expectNoWrites()

		s.lb[2].connectToFirst(0)
		s.lb[0].expectDrainOfFirst(5*time.Second, "", "")
		s.expectNoWrites()

		s.etcd.Empty()
		s.lb[0].expectDrainOfFirst(time.Minute, "", "")

		s.lb[1].resume(1)
		s.expectTables(10*time.Second, allSix)
		entries, _, err := s.etcdClient().List(s.Context())
		must(s, err)
		for _, entry := range entries {
			if strings.HasPrefix(entry.Key, "drained/") {
				s.Errorf("etcd has %s, want no report to outlive the drain", entry.Key)
			}
		}
	})
}

func TestShareDrainIgnoresTheReportOnAnEarlierDrain(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(5*time.Second, "", "")

		s.etcd.Cut("1", true)
		s.lb[0].resume(1)
		s.lb[0].drain(1)
		// The local drain takes 2 s, and the lease lasts 5 s.
		s.lb[0].expectDrainOfFirst(3*time.Second, "1", "")

		s.etcd.Cut("1", false)
		s.lb[0].expectDrainOfFirst(time.Minute, "", "")
	})
}

func TestShareDrainIsUnknownWithoutEtcd(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.etcd.Stop(true)
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(0, "0 1", "")
		s.lb[0].expectDrainOfFirst(time.Minute, "", "0 is not connected to etcd")

		s.etcd.Stop(false)
		s.lb[0].expectDrainOfFirst(time.Minute, "", "")
	})
}

func TestShareDrainDoesNotWaitForADirectorWithoutTheServer(t *testing.T) {
	onSite(t, 2, idleWeb, func(s *site) {
		s.lb[1].load(edit(idleWeb, `real_server "10.1.0.1:80", `, ""))
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(time.Minute, "", "")
		s.expectNoWrites()
	})
}

var closeWeb = request.Command{Do: request.DoClose, Service: "10.0.0.1:80", Deadline: "1h"}

func TestShareClosureWaitsForAServerThatOnlyAnotherDirectorHas(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].load(edit(uncheckedWeb, `real_server "10.1.0.1:80", `, ""))
		s.lb[1].connectToFirst(5)
		s.lb[0].command(closeWeb)
		s.lb[0].expectDrainOfClosure(time.Minute, "1", "")

		s.lb[1].connectToFirst(0)
		s.lb[0].expectDrainOfClosure(5*time.Second, "", "")
		s.expectNoWrites()
	})
}

func TestShareClosureIgnoresTheReportOnAnEarlierClosure(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].command(closeWeb)
		s.lb[0].expectDrainOfClosure(5*time.Second, "", "")

		s.etcd.Cut("1", true)
		s.lb[0].command(request.Command{Do: request.DoReopen, Service: closeWeb.Service})
		s.lb[0].command(closeWeb)
		s.lb[0].expectDrainOfClosure(3*time.Second, "1", "")
	})
}
