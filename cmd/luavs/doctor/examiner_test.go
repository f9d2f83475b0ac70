package doctor

import (
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
)

// cheapFacts returns those of the scene that the daemon reads for each examination.
func (s *scene) cheapFacts() *Facts {
	cheap := *s.Facts
	cheap.inspection = nil
	cheap.links = map[int]link{s.front.index: s.front, s.back.index: s.back}
	return &cheap
}

// costlySteps returns steps that see what the doctor sees in the scene.
func (s *scene) costlySteps() costlySteps {
	return costlySteps{
		askNeighbours: func(questions []packet.Question) (map[packet.Question][]packet.MAC, error) {
			answers := map[packet.Question][]packet.MAC{}
			for _, q := range questions {
				if owners, asked := s.owners[neighbour{q.Link, q.Addr}]; asked {
					answers[q] = owners
				}
			}
			return answers, nil
		},
		readFirewall: func() (firewall.Ruleset, error) {
			if s.partialFirewall {
				return s.firewall, exec.ErrNotFound
			}
			return s.firewall, nil
		},
	}
}

// examineAsDaemon returns the findings of an examiner that has had time to follow up.
func (s *scene) examineAsDaemon() []Finding {
	var x Examiner
	x.examine(s.site, s.cheapFacts())
	for _, now := range []time.Time{time.Now(), time.Now().Add(inquiryPatience)} {
		x.followUp(now, s.costlySteps())
	}
	return x.examine(s.site, s.cheapFacts())
}

// compareWithDaemon checks that the daemon has no problem that the doctor lacks, and lacks only those that
// need-doctor.txt lists.
func (s *scene) compareWithDaemon(t *testing.T, about string) {
	t.Helper()
	unnamed := *s
	unnamed.site.Clients = nil // only an operator can name them
	ofDoctor, ofDaemon := Examine(unnamed.site, s.Facts), unnamed.examineAsDaemon()
	lacks := func(all []Finding, f Finding) bool {
		return f.IsProblem() && !slices.ContainsFunc(all, func(o Finding) bool {
			isReported := o.IsProblem() || o.Suspected
			return isReported && o.Name == f.Name
		})
	}
	needDoctor, err := os.ReadFile("testdata/need-doctor.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range ofDoctor {
		isOutage := f.Name == NoServer && !s.service.Load.Full // the engine reports it as service-affected
		if lacks(ofDaemon, f) && !isOutage && !strings.Contains(string(needDoctor), "\n"+string(f.Name)+"\n") {
			t.Errorf("%s: the daemon misses %s, and need-doctor.txt does not list it", about, f.Name)
		}
	}
	for _, f := range ofDaemon {
		if lacks(ofDoctor, f) {
			t.Errorf("%s: only the daemon has the problem %s", about, f.Name)
		}
	}
}

func TestTheExaminerFollowsUpOnlyWhereItIsInDoubt(t *testing.T) {
	secondPort := func(s *scene) {
		other := *s.service
		other.Addr = netip.AddrPortFrom(s.vip, 443)
		s.site.Services = append(s.site.Services, other)
	}
	for name, c := range map[string]struct {
		changes    changes
		vips       int
		readsOften bool // the firewall
	}{
		"a healthy director": {},
		"an absent VIP":      {changes: changes{noVIP, secondPort}, vips: 1},
		"a VRRP backup":      {changes: changes{noVIP, vrrpBackup}},
		"a routed VIP":       {changes: changes{noVIP, func(s *scene) { s.subnets = nil }}},
		"an idle mark":       {changes: changes{marked}, readsOften: true},
		"a busy mark":        {changes: changes{marked, func(s *scene) { s.service.Load.Busy = true }}},
	} {
		s := newScene()
		s.links = map[int]link{s.front.index: s.front}
		for _, change := range c.changes {
			change(s)
		}
		var x Examiner
		x.examine(s.site, s.Facts)
		if len(x.absentVIPs) != c.vips || (x.firewallInterval() < calmInterval) != c.readsOften {
			t.Errorf("%s: it would follow up on %v, and read the firewall every %v", name, x.absentVIPs, x.firewallInterval())
		}
	}
}

func TestAnInquiryIsRareAndIgnoresAShortFault(t *testing.T) {
	var q inquiry[string]
	now, tests := time.Now(), 0
	pass := func(span time.Duration, subjects []string, failing ...string) (everConfirmed bool) {
		for end := now.Add(span); now.Before(end); now = now.Add(time.Second) {
			q.update(subjects, now, inquiryInterval, func([]string) []string {
				tests++
				return failing
			})
			everConfirmed = everConfirmed || q.hasConfirmed("vip")
		}
		return everConfirmed
	}
	vip := []string{"vip"}
	if pass(time.Minute, nil) || tests != 0 {
		t.Errorf("%d tests without a subject", tests)
	}
	if pass(2*inquiryInterval, vip) || tests != 2 {
		t.Errorf("%d tests in two intervals", tests)
	}
	if pass(inquiryPatience, vip, "vip") || pass(inquiryInterval, vip) {
		t.Error("a short fault was confirmed")
	}
	if !pass(inquiryPatience+time.Second, vip, "vip") || q.isUndecided() {
		t.Error("a lasting fault was not confirmed")
	}
	if pass(time.Second, nil) {
		t.Error("the fault has outlasted its subject")
	}
}
