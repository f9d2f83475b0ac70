package reload

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/share"
	"luavs/engine/share/etcd"
	"luavs/ipvs"
)

// drainOfFirst wants the progress of the drain of server 1 after a time: the pending directors, and a part of
// the reason why it is unknown.
func (d *director) drainOfFirst(wait time.Duration, pending, unknown string) {
	d.Helper()
	time.Sleep(wait)
	status, err := d.set.engine.Status(d.Context())
	must(d, err)
	got := status.Policies[0].Services[0].Servers[0].ClusterDrain
	if got == nil {
		d.Fatalf("director %s shows no progress", d.name)
	}
	reasons := strings.Join(got.Unknown, "; ")
	if !slices.Equal(got.Pending, strings.Fields(pending)) || !strings.Contains(reasons, unknown) || (reasons == "") != (unknown == "") {
		d.Fatalf("director %s shows %+v, want pending %q and unknown %q", d.name, got, pending, unknown)
	}
}

func (d *director) connectToFirst(active uint32) {
	d.Helper()
	key, err := ipvs.ParseServiceKey("tcp 10.0.0.1:80")
	must(d, err)
	must(d, d.SetConnections(key, netip.MustParseAddrPort("10.1.0.1:80"), active, 0))
}

// writeToEtcd changes a key as another program does. An empty value deletes it.
func (s *site) writeToEtcd(key, value string) {
	s.Helper()
	store, err := s.etcd.Dialer("other")(s.Context(), share.Connection{})
	must(s, err)
	_, _, err = store.Write(s.Context(), []etcd.Write{{Key: key, Value: []byte(value)}})
	must(s, err)
}

func TestShareDrainIsPendingWhileADirectorHasConnections(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[2].connectToFirst(5)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(time.Minute, "2", "")
		s.lb[1].drainOfFirst(0, "2", "")
		s.wantNoWrites()
		s.lb[2].connectToFirst(0)
		s.lb[0].drainOfFirst(5*time.Second, "", "")
		s.wantNoWrites()

		s.etcd.Empty()
		s.lb[0].drainOfFirst(time.Minute, "", "")
		s.lb[1].order("resume", 1)
		s.after(10*time.Second, allSix)
		store, _ := s.etcd.Dialer("other")(s.Context(), share.Connection{})
		keys, _, _ := store.List(s.Context())
		if slices.ContainsFunc(keys, func(e etcd.Entry) bool { return strings.HasPrefix(e.Key, "drained/") }) {
			s.Fatal("a report has outlived the drain")
		}
	})
}

func TestShareDrainIgnoresTheReportOnAnEarlierDrain(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(5*time.Second, "", "")
		s.etcd.Cut("1", true)
		s.lb[0].order("resume", 1)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(3*time.Second, "1", "") // the local drain takes 2 s, and the lease lasts 5 s
		s.etcd.Cut("1", false)
		s.lb[0].drainOfFirst(time.Minute, "", "")
	})
}

func TestShareDrainIsUnknownWithoutEtcd(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.etcd.Stop(true)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(0, "0 1", "")
		s.lb[0].drainOfFirst(time.Minute, "", "0 is not connected to etcd")
		s.etcd.Stop(false)
		s.lb[0].drainOfFirst(time.Minute, "", "")
	})
}

func TestShareDrainIsUnknownWithADirectorThatDoesNotReport(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.writeToEtcd("directors/old", `{"version":"0.2.0","observers":3,"down_if":2,"greets":1000}`)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(time.Minute, "", "old runs a release that does not report drains")
	})
}

func TestShareDrainDoesNotWaitForADirectorWithoutTheServer(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[1].load(strings.Replace(uncheckedWeb, `real_server "10.1.0.1:80", `, "", 1))
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(time.Minute, "", "")
		s.wantNoWrites()
	})
}
