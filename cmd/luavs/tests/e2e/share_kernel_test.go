//go:build kernel

package e2e

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/engine/status"
)

const allServers = 1<<siteServers - 1

// Three directors each check every server; five divide the checks.
func TestExtendedKernelShareThreeDirectors(t *testing.T) { newSharingSite(t, 3).breakEverything() }
func TestExtendedKernelShareFiveDirectors(t *testing.T)  { newSharingSite(t, 5).breakEverything() }

func (s *sharingSite) breakEverything() {
	eventually(s.t, "the directors agree", func() bool { return s.isWhole() && s.have(allServers) })
	s.orderAcrossClocks()
	s.survive("nothing", 0, func() {})

	d := s.leader()
	d.luavs.die(syscall.SIGKILL)
	d.stopped = true
	s.survive("a director killed", 2, d.start)

	d = s.leader()
	d.luavs.cmd.Process.Signal(syscall.SIGSTOP)
	d.stopped = true
	s.survive("a director frozen", 2, func() { d.luavs.cmd.Process.Signal(syscall.SIGCONT); d.stopped = false })
	if s.leader() == d {
		s.t.Error("the frozen director still leads")
	}

	d = s.lb[len(s.lb)-2] // of ten, it checks a single server
	d.cut("inner")
	d.reachesNoServer = true
	s.survive("cut off from the servers", 3, func() { d.says("not fit", "fit"); d.says(d.name+" abstains", "status"); d.mend("inner") })
	d.reachesNoServer = false

	d.cut("store")
	s.survive("cut off from etcd", 2, func() { d.mend("store") })

	member := s.etcdLeader()
	s.killEtcd(member)
	s.survive("the leader of etcd killed", 2, func() { s.startEtcd(member) })

	for n := range s.etcd {
		s.killEtcd(n)
	}
	s.survive("etcd gone", 12, func() {
		d.says("HINT etcd is unavailable", "weight", "192.168.0.11", "7")
		for n := range s.etcd {
			s.startEtcd(n)
		}
	})
	for _, other := range s.lb {
		other.says("with weight 7", "why", "192.168.0.11")
	}
}

// survive kills server 0 as a fault begins, mends the fault after so many resyncs, and then the server. It looks at all
// kernels meanwhile: none may lose another server, or take the dead one back. The times that it logs are for make
// bench-share; the tests of luaapi/reload check them in virtual time.
func (s *sharingSite) survive(fault string, resyncs int, mend func()) {
	s.t.Helper()
	s.servers[0].Close()
	began, out := time.Now(), map[*sharer]bool{}
	witness := s.lb[slices.IndexFunc(s.lb, func(d *sharer) bool { return !d.stopped })].luavs
	mendAt := witness.resyncs() + resyncs + 1
	look := func() {
		s.t.Helper()
		for _, d := range s.lb {
			in := d.inRotation()
			if in|1 != allServers || out[d] && in == allServers {
				s.t.Fatalf("%s: after %v, %s has %012b\n%s", fault, time.Since(began), d.name, in, s.lb[len(s.lb)-1].command("status"))
			}
			// A director that begins to abstain withdraws its own vote, and may believe in the server until the others
			// have all failed it. It serves no client either way.
			if out != nil && !d.reachesNoServer {
				out[d] = in != allServers
			}
		}
	}
	watch := func(what string, so func() bool) time.Duration {
		s.t.Helper()
		started := time.Now()
		eventually(s.t, fault+": "+what, func() bool {
			look()
			return so()
		})
		return time.Since(started)
	}
	took := watch("the server is out", func() bool { return s.have(allServers - 1) })
	watch("the fault lasts", func() bool { return witness.resyncs() >= mendAt })
	mend()
	whole := watch("all are back", s.isWhole)
	watch("the tables are equal", func() bool { return s.have(allServers - 1) })
	out = nil
	s.serve(0)
	watch("the server is in", func() bool { return !s.have(allServers - 1) })
	apart := watch("it is in on all", func() bool { return s.have(allServers) })
	s.t.Logf("| %-27s | dead server out after %.1f s | all share again after %.1f s | tables differ for %.1f s |", fault, took.Seconds(), whole.Seconds(), apart.Seconds())
}

func (s *sharingSite) have(servers uint) bool {
	return !slices.ContainsFunc(s.lb, func(d *sharer) bool { return !d.stopped && d.inRotation() != servers })
}

// isWhole reports whether all directors take part, and three of them vote on each server.
func (s *sharingSite) isWhole() bool {
	checked := 0
	for _, d := range s.lb {
		status, err := d.luavs.status()
		if err != nil || len(status.Share.Directors) < len(s.lb) || status.Share.Undecided+len(status.Share.Problems) > 0 {
			return false
		}
		if slices.ContainsFunc(status.Policies[0].Services[0].Servers, hasUnknownVote) {
			return false
		}
		checked += status.Share.Checked
	}
	return checked == 3*siteServers
}

func (s *sharingSite) leader() *sharer {
	status := s.lb[0].command("status")
	i := slices.IndexFunc(s.lb, func(d *sharer) bool { return strings.Contains(status, d.name+" leads dns") })
	if i < 0 || !strings.Contains(s.lb[i].luavs.logged(), `"token `) {
		s.t.Fatalf("no director runs the job:\n%s", status)
	}
	return s.lb[i]
}

// orderAcrossClocks gives a deadline on the director whose clock is ahead, and on another one.
func (s *sharingSite) orderAcrossClocks() {
	if status, _ := s.lb[1].luavs.status(); runtime.GOARCH != "amd64" {
		s.t.Log("not tested: clocks that differ need amd64")
	} else if ahead := time.Until(status.Now).Round(time.Minute); ahead != time.Hour {
		s.t.Fatalf("the clock of lb1 is %v ahead", ahead)
	}
	for _, by := range s.lb[:2] {
		by.says("exit 0", "drain", "192.168.0.10", "--deadline", "10m")
		eventually(s.t, "all drain it", func() bool { return s.have(allServers - 1) })
		for _, d := range s.lb {
			status, _ := d.luavs.status()
			m := status.Policies[0].Services[0].Servers[0].AdminState
			if got := fmt.Sprint(m.By, " ", m.Until.Sub(status.Now).Round(time.Minute)); got != "root on "+by.name+" 10m0s" {
				s.t.Errorf("%s has a drain by %s", d.name, got)
			}
		}
		s.lb[2].says("exit 0", "resume", "192.168.0.10")
		eventually(s.t, "all resume it", func() bool { return s.have(allServers) })
	}
}

func hasUnknownVote(srv status.ServerStatus) bool {
	for _, c := range srv.Checks {
		for _, vote := range c.Votes {
			if vote.State.String() == "unknown" {
				return true
			}
		}
	}
	return false
}
