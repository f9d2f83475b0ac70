package notify

import (
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

func sourceFailed() problem.Problem {
	return serviceProblem(problem.SourceFailed, "shop", "refused")
}

func splitBrain() problem.Problem { return serviceProblem(problem.SplitBrain, "shop", "db1, db2") }

// losePower takes the first director away, and makes the second one master.
func (s *site) losePower() {
	s.network.Cut(peerIP(0), true)
	s.running = s.lb[1:]
	s.elect(1)
}

// runsOnce gives the job of jobFailed the option once, and says when it has last succeeded on the director.
func (r *rig) runsOnce(lastSuccess time.Time) {
	r.editList(func(list *model.ProblemList) {
		list.OnceJobs = map[problem.Key]time.Time{jobFailed().Key(): lastSuccess}
	})
}

// failInFiles lets each director run shop/policy.lua and blog/policy.lua in a directory of its own, with a notifier that
// covers both. A job fails in the files of the given sites.
func (s *site) failInFiles(sites ...string) {
	for _, r := range s.lb {
		r.notifier.coverage.Services = []string{allPolicies}
		r.editList(func(list *model.ProblemList) {
			pathOf := func(site string) string { return filepath.Join("/etc", list.Director, site, "policy.lua") }
			list.Policies = map[string]bool{pathOf("shop"): true, pathOf("blog"): true}
			list.Open = nil
			for _, site := range sites {
				p := jobFailed()
				p.Policy = pathOf(site)
				list.Open = append(list.Open, p)
			}
		})
	}
}

func (s *site) wantSameKey(a, b []Alert) {
	s.t.Helper()
	if a[0].Key != b[0].Key {
		s.t.Errorf("got the keys %s and %s, want the same", a[0].Key, b[0].Key)
	}
}

// jointScripts has the rules for the kinds of problem that are [problem.Kind.Joint].
var jointScripts = map[string]func(*site){
	"what both see is sent once, with a key that names no director": func(s *site) {
		s.setOpen(splitBrain())
		opened := s.expect(atLength, "lb1 problem split-brain")
		s.elect(1)
		s.expect(atLength)
		s.setOpen()
		s.wantSameKey(opened, s.expect(atLength, "lb2 resolved split-brain"))
		if opened[0].Director != "" {
			s.t.Errorf("got the director %q, want none", opened[0].Director)
		}
	},
	"a warning of the backup alone waits for a minute": func(s *site) {
		s.lb[1].setOpen(sourceFailed())
		s.expect(55 * time.Second)
		s.expect(10*time.Second, "lb2 problem source-failed")
		s.setOpen()
		s.expect(atLength, "lb2 resolved source-failed")
	},
	"a short gather period does not shorten that minute": func(s *site) {
		s.lb[1].notifier.settings.GatherPeriod = time.Second
		s.lb[1].setOpen(sourceFailed())
		s.expect(55 * time.Second)
		s.expect(10*time.Second, "lb2 problem source-failed")
	},
	"a page of the backup alone waits for 20 seconds, even across reloads": func(s *site) {
		s.lb[1].setOpen(splitBrain())
		s.expect(15 * time.Second)
		s.lb[1].hotReload()
		s.expect(DefaultGather, "lb2 problem split-brain")
	},
	"the wait of the backup goes on while its problem comes and goes": func(s *site) {
		p := sourceFailed()
		s.lb[1].setOpen(p)
		s.expect(promptly)
		s.lb[1].editList(func(list *model.ProblemList) {
			list.Open, list.Undecided = nil, map[problem.Key]bool{p.Key(): true}
		})
		s.expect(DefaultGather)
		s.lb[1].setOpen(sourceFailed())
		s.expect(promptly, "lb2 problem source-failed")
	},
	"the backup leaves a problem to a master whose notifier is paused": func(s *site) {
		s.lb[0].pauseFor(atLength)
		s.setOpen(sourceFailed())
		s.expect(atLength)
		s.expect(atLength, "lb1 problem source-failed")
	},
	"a backup that notices the end a little later does not reopen the alert": func(s *site) {
		s.setOpen(sourceFailed())
		s.expect(atLength, "lb1 problem source-failed")
		s.lb[0].endProblems()
		s.expect(promptly, "lb1 resolved source-failed")
		s.setOpen()
		s.expect(atLength)
	},
	"a backup that goes on seeing it reports it as its own": func(s *site) {
		s.setOpen(sourceFailed())
		s.expect(atLength, "lb1 problem source-failed")
		s.lb[0].endProblems()
		s.expect(atLength, "lb1 resolved source-failed", "lb2 problem source-failed")
	},
	"the alert stays open while only the former master sees it": func(s *site) {
		s.lb[0].setOpen(jobFailed())
		s.expect(promptly, "lb1 problem job-failed")
		s.elect(1)
		s.expect(atLength)
		s.lb[1].reload()
		s.expect(atLength)
		s.setOpen()
		s.expect(promptly, "lb2 resolved job-failed")
	},
	"the survivor resolves what it has seen end, even if it restarts before the message": func(s *site) {
		s.setOpen(sourceFailed())
		s.expect(promptly, "lb1 problem source-failed")
		s.losePower()
		s.expect(atLength)
		s.lb[1].endProblems()
		s.expect(DefaultGather / 2)
		s.lb[1].reload()
		s.expect(promptly, "lb2 resolved source-failed")
	},
	"the alert of a dead director stays open, but hides no later problem": func(s *site) {
		s.lb[0].setOpen(sourceFailed())
		opened := s.expect(promptly, "lb1 problem source-failed")
		s.losePower()
		s.expect(atLength)
		s.lb[1].setOpen(sourceFailed())
		s.wantSameKey(opened, s.expect(atLength, "lb2 problem source-failed"))
		s.lb[1].endProblems()
		s.expect(atLength, "lb2 resolved source-failed")
	},
	"a problem that moves with the VIP is not repeated": func(s *site) {
		s.lb[0].setOpen(sourceFailed())
		s.expect(promptly, "lb1 problem source-failed")
		s.losePower()
		s.expect(promptly)
		s.lb[1].setOpen(sourceFailed())
		s.expect(atLength)
	},
	"a job with once that fails on the survivor too is not repeated, and its success ends the alert": func(s *site) {
		s.lb[1].runsOnce(time.Now())
		s.lb[0].setOpen(jobFailed())
		s.expect(promptly, "lb1 problem job-failed")
		s.losePower()
		s.expect(atLength)
		s.lb[1].setOpen(jobFailed())
		s.expect(atLength)
		s.lb[1].endProblems()
		s.lb[1].runsOnce(time.Now())
		s.expect(promptly, "lb2 resolved job-failed")
	},
	"a master that forgets its failure for the other director's run has not seen it end": func(s *site) {
		s.lb[0].runsOnce(time.Time{})
		s.setOpen(jobFailed())
		s.expect(promptly, "lb1 problem job-failed")
		s.lb[0].endProblems()
		s.expect(atLength)
	},
	"the file may be in another directory on each director": func(s *site) {
		for i, dir := range []string{"/etc/a", "/etc/b"} {
			s.lb[i].renamePolicy(filepath.Join(dir, "test.lua"))
			p := problem.New(problem.FunctionFailed, "boom").About(`on("up") at ` + dir + "/test.lua:3")
			p.Policy = s.lb[i].bench.Host.Name
			s.lb[i].setOpen(p)
		}
		s.expect(atLength, "lb1 problem function-failed")
		s.elect(1)
		s.expect(atLength)
		s.setOpen()
		s.expect(atLength, "lb2 resolved function-failed")
	},
	"files of one name have alerts of their own, in whichever directory a director keeps them": func(s *site) {
		s.failInFiles("blog")
		first := s.expect(atLength, "lb1 problem job-failed")
		s.failInFiles("blog", "shop")
		second := s.expect(atLength, "lb1 problem job-failed")
		s.elect(1)
		s.expect(atLength)
		s.failInFiles("shop")
		s.wantSameKey(first, s.expect(atLength, "lb2 resolved job-failed"))
		s.failInFiles()
		s.wantSameKey(second, s.expect(atLength, "lb2 resolved job-failed"))
	},
	"a director's own certificate is its own problem": func(s *site) {
		s.setOpen(problem.New(problem.CertificateExpiring, "soon").About("the certificate api.crt"))
		s.expect(promptly, "lb1 problem certificate-expiring", "lb2 problem certificate-expiring")
	},
	"so is a server on its loopback address": func(s *site) {
		p := serverProblem(problem.CheckBroken, "shop", 1)
		p.Addr = "127.0.0.1:80"
		s.setOpen(p)
		s.expect(promptly, "lb1 problem check-broken", "lb2 problem check-broken")
	},
	"alerts that an earlier release has opened are resolved with their keys, and not repeated": func(s *site) {
		p, keys := sourceFailed(), []Alert{}
		for _, r := range s.lb {
			n, director := r.notifier, r.Problems().Director
			earlier := n.ownOrigin().alertFor(p)
			keys = append(keys, earlier)
			wantError(s.t, n.saveProblems(n.ownProblemsKey(director), problemSet{idOf(p.Key()): {Alert: earlier}}), "")
			r.setOpen(p)
			r.reload()
		}
		s.expect(atLength)
		s.elect(1)
		s.expect(atLength)
		s.setOpen()
		got := s.expect(atLength, "lb1 resolved source-failed", "lb2 resolved source-failed")
		s.wantSameKey(keys, got)
		s.wantSameKey(keys[1:], got[1:])
	},
	"a director that returns with its saved state does not reopen an alert": func(s *site) {
		s.setOpen(sourceFailed())
		s.expect(promptly, "lb1 problem source-failed")
		s.running = s.lb[1:]
		s.elect(1)
		s.expect(promptly)
		s.lb[1].endProblems()
		s.expect(promptly, "lb2 resolved source-failed")

		s.lb[0].editList(func(list *model.ProblemList) { list.Complete = false })
		s.lb[0].reload()
		s.running = s.lb
		s.elect(0)
		s.expect(promptly)
	},
}

func TestAPairReportsAJointProblemOnce(t *testing.T) {
	servertest.Slow(t)
	for rule, script := range jointScripts {
		t.Run(rule, func(t *testing.T) { withPeers(t, 2, "", script) })
	}
}

func TestWithoutShareABackupReportsAJointProblemItself(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		r.become(asBackup)
		r.setOpen(sourceFailed())
		r.runUntil(promptly)

		r.mustHaveAccepted(1)
	})
}

// These problems name no virtual server, so nothing else would tell two sites with the same file apart.
func TestPairsWithDifferentVIPsHaveDifferentKeysForTheSameProblem(t *testing.T) {
	servertest.Slow(t)
	firing := func() problem.Problem { return problem.New(problem.AlertFiring, "half is down").About("farm") }
	for _, open := range []func() problem.Problem{jobFailed, firing} {
		name := string(open().Name)
		keys := map[string]bool{}
		for _, vip := range []string{"10.1.0.1/32", "10.2.0.1/32"} {
			withPeers(t, 2, "", func(s *site) {
				master, backup := asMaster, asBackup
				master.Addresses = []vrrp.Address{{Prefix: netip.MustParsePrefix(vip)}}
				backup.Addresses = master.Addresses
				s.lb[0].become(master)
				s.lb[1].become(backup)
				s.setOpen(open())
				opened := s.expect(atLength, "lb1 problem "+name)
				keys[opened[0].Key] = true

				// The alert keeps its key even if the addresses change.
				s.elect(1)
				s.expect(atLength)
				s.setOpen()
				s.wantSameKey(opened, s.expect(atLength, "lb2 resolved "+name))
			})
		}
		if len(keys) != 2 {
			t.Errorf("%s: got the keys %v, want one for each pair", name, keys)
		}
	}
}
