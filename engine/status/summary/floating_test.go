package summary

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// floatingSite returns lb1, the master of some healthy directors whose VIP follows nginx, after some changes.
func floatingSite(directors int, changes ...func(*status.Status)) status.Status {
	s := asPair(machines(), peerSays(cluster.Takeover{Readiness: cluster.ReadinessReady, Tracked: "nginx up"}))
	s.OnlyVIPs = true
	s.VIPs[0].Tracked = []vrrp.Tracked{{Name: "nginx", State: model.StateUp}}
	for n := 3; n <= directors; n++ {
		peer := s.Share.Peers[n-3]
		peer.Name, peer.Address = fmt.Sprint("lb", n), netip.AddrPortFrom(peer.Address.Addr().Next(), cluster.DefaultPeerPort)
		s.Share.Peers = append(s.Share.Peers, peer)
	}
	for _, change := range changes {
		change(&s)
	}
	return s
}

func stopNginx(s *status.Status) {
	vip := &s.VIPs[0]
	vip.Tracked[0].State, vip.Tracked[0].Reason = model.StateDown, "refused"
	if vip.Unfit == "" && vip.Tracked[0].Weight == 0 {
		vip.Fit, vip.Unfit = false, vip.Tracked[0].Failure()
	}
}

func yieldHere(s *status.Status) {
	s.VIPs[0].Fit, s.VIPs[0].Unfit, s.VIPs[0].Yield = false, "yielded by root", vrrp.Yield{Since: s.Now, By: "root"}
}

func handOverToLast(s *status.Status) {
	last := &s.Share.Peers[len(s.Share.Peers)-1]
	last.Takeover.IsMaster = true
	s.VIPs[0].State, s.VIPs[0].Master = vrrp.Backup, last.Address.Addr()
}

func TestOnlyAVIPOnAFailedServiceIsAnOutage(t *testing.T) {
	const unfit, failed, unserved = problem.VIPUnfit, problem.TrackFailed, problem.VIPUnserved
	weigh := func(s *status.Status) { s.VIPs[0].Tracked[0].Weight = -20 }
	weighByFile := func(s *status.Status) { s.VIPs[0].Tracked[0].WeightAdvised = true }
	balance := func(s *status.Status) { s.OnlyVIPs = false }
	stopMaster := func(s *status.Status) { s.VIPs[0].State, s.VIPs[0].LeftToStopped = vrrp.Backup, true }
	type names = []problem.Name
	for name, tt := range map[string]struct {
		site status.Status
		want names
	}{
		"a healthy master":                 {floatingSite(2), nil},
		"a failed master":                  {floatingSite(2, stopNginx), names{unfit, unserved}},
		"a failed backup":                  {floatingSite(2, handOverToLast, stopNginx), names{unfit}},
		"the same, and a stopped master":   {floatingSite(2, stopMaster, stopNginx), names{unfit, unserved}},
		"a check with a weight":            {floatingSite(2, weigh, stopNginx), names{failed}},
		"a weight from a file":             {floatingSite(2, weighByFile, stopNginx), names{unfit}},
		"a director with virtual servers":  {floatingSite(2, balance, stopNginx), names{unfit}},
		"a yield that nobody takes":        {floatingSite(2, yieldHere), names{unfit}},
		"a stop although nobody took over": {floatingSite(2, yieldHere, stopNginx), names{unfit, failed, unserved}},
		"a stop after a yield":             {floatingSite(2, yieldHere, handOverToLast, stopNginx), nil},
		"the same with virtual servers":    {floatingSite(2, balance, yieldHere, handOverToLast, stopNginx), names{failed}},
	} {
		var got names
		for _, p := range assess.DirectorProblems(tt.site) {
			got = append(got, p.Name)
			isDecisive := func(track vrrp.Tracked) bool {
				return track.Weight == 0 && !track.WeightAdvised && track.Failure() != ""
			}
			if slices.ContainsFunc(tt.site.VIPs[0].Tracked, isDecisive) && strings.Contains(p.Advice, "resume") {
				t.Errorf("%s: %s advises a resume, which repairs no service: %s", name, p.Name, p.Advice)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestTheDisplaysOfAFloatingIPNameTheHolderAndTheService(t *testing.T) {
	const master, ready = "lb1 master: holds 10.0.0.1; nginx up", " backup: ready to take over, in sync; nginx up"
	breakLast := func(s *status.Status) {
		s.Share.Peers[1].Takeover = cluster.Takeover{Readiness: cluster.ReadinessIneligible, Reason: "nginx is down"}
	}
	lose := func(i int) func(*status.Status) {
		return func(s *status.Status) {
			peer := &s.Share.Peers[i]
			peer.State, peer.Problem, peer.Takeover = cluster.PeerUnreachable, "timeout", cluster.Takeover{Readiness: cluster.ReadinessUnknown}
			s.VIPs[0].Missing = append(s.VIPs[0].Missing, peer.Address.Addr())
		}
	}
	addVIPOfPeer := func(s *status.Status) {
		addresses := []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.9/32")}}
		s.VIPs = append(s.VIPs, vrrp.Status{Name: "b", ID: 2, State: vrrp.Backup, Fit: true, Master: peerAddr, Addresses: addresses})
	}
	for _, tt := range []struct {
		site status.Status
		want []string
	}{
		{floatingSite(2), []string{"All is well. lb1 holds 10.0.0.1", master, "lb2" + ready}},
		{floatingSite(3), []string{"All is well. lb1 holds 10.0.0.1", master, "lb2" + ready, "lb3" + ready}},
		{floatingSite(2, addVIPOfPeer), []string{"All is well. lb1 holds 10.0.0.1; lb2 holds 10.0.0.9"}},
		{floatingSite(3, breakLast), []string{
			"lb3 is not ready to take over. lb1 holds 10.0.0.1", master, "lb2" + ready,
			"lb3 backup: not ready to take over: it is ineligible (nginx is down)",
		}},
		{floatingSite(3, lose(1)), []string{"lb3 is unreachable. lb1 holds 10.0.0.1", master, "lb2" + ready, "lb3 unknown: lost contact"}},
		{floatingSite(3, lose(0), lose(1)), []string{
			"lb2 is unreachable, lb3 is unreachable. lb1 holds 10.0.0.1", master,
			"lb2 unknown: lost contact", "lb3 unknown: lost contact, so there is no backup",
		}},
		{floatingSite(3, yieldHere, handOverToLast, stopNginx), []string{
			"lb1 has yielded. lb3 holds 10.0.0.1", "lb1 backup: not ready: yielded 0s ago by root; nginx down",
			"lb2" + ready, "lb3 master: holds 10.0.0.1, in sync; nginx up",
		}},
		{floatingSite(2, stopNginx), []string{
			"vrrp site has no healthy director. Clients are affected, unless the check is wrong",
			"lb1 master: holds 10.0.0.1, but is ineligible: tracked check nginx is down: refused", "lb2" + ready,
		}},
	} {
		o := viewOfAll(t, tt.site).Summary
		got := []string{o.Headline.Title + ". " + o.Headline.Text}
		for _, l := range o.DirectorLines() {
			got = append(got, fmt.Sprintf("%s %s: %s", l.Name, l.Role, l.Note))
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("got  %q\nwant %q", got, tt.want)
		}
		if len(o.Pair) > pairSize {
			t.Errorf("%s: got a pair of %d, which released clients cannot show", got[0], len(o.Pair))
		}
	}
}

func TestScriptsKeepTheVerdictOfAFloatingIP(t *testing.T) {
	const want = "All is well. 0 of 0 servers up"
	if got := viewOfAll(t, floatingSite(3)).Summary.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPeersLearnTheFailedChecksFirst(t *testing.T) {
	vip := vrrp.Status{ID: 1}
	for _, name := range []string{"a", "b", "c"} {
		vip.Tracked = append(vip.Tracked, vrrp.Tracked{Name: name, State: model.StateUp})
	}
	vip.Tracked = append(vip.Tracked, vrrp.Tracked{Name: "nginx", State: model.StateDown, Weight: -1})

	if got := Routers([]vrrp.Status{vip})[0].Tracked; !strings.HasPrefix(got, "nginx down, a up") {
		t.Errorf("got %q, want nginx first", got)
	}
}

// A director that has yielded stays out although the master's service is dead, so no repair there would end the outage.
func TestAnOutageNamesThePeerThatHasYielded(t *testing.T) {
	yieldThere := func(s *status.Status) { s.Share.Peers[1].Takeover.Readiness = cluster.ReadinessYielded }
	const want = "lb3 has yielded, and takes the VIPs only if its service works and you run luavs resume site there."

	outage, _ := assess.FirstNamed(assess.DirectorProblems(floatingSite(3, stopNginx, yieldThere)), problem.VIPUnserved)

	if !strings.HasSuffix(outage.Advice, want) {
		t.Errorf("got the advice %q, want one that ends with %q", outage.Advice, want)
	}
}

func TestThePeersLineLacksTheFaultOfThisDirector(t *testing.T) {
	vip := floatingSite(2, stopNginx).VIPs[0]
	vip.State, vip.Reason = vrrp.Backup, vip.Unfit

	line := peerByVRRP(vip, "")

	if line.Note != "not heard as master" {
		t.Errorf("got the note %q for the peer", line.Note)
	}
}
