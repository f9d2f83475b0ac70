package conditions

import (
	"strings"
	"testing"
	"testing/synctest"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// The rule: a safeguard relies on a server only as far as there is evidence that it works, and a force is no evidence.

// An answer is one cell of the table.
type answer string

const (
	yes answer = "y"
	no  answer = "n"

	// unlessPeerPasses is yes, unless the checks of another director pass.
	unlessPeerPasses answer = "p"

	// either stands where both answers are harmless, such as a drain of the connections of a dead server.
	either answer = "-"
)

// conditions has a script that puts server 1 into each condition, and one answer for each of the questions. Servers 1
// and 2 are healthy at first, and server 1 has a connection. See [site.step] for the scripts.
var conditions = []struct{ answers, name, script string }{
	// The groups are: clients, connections, replacements, counts, VIPs.
	{"y yyy yy yyyy yyyyyy", "healthy", ""},
	{"y yyy yy yyyy ppyyyy", "up, and its check cannot run", "result 1 unknown"},
	{"n nnn nn nnnn nnnnnn", "never checked", neverChecked},
	{"n nnn nn nnnn nnnnyy", "starting", "connections 0; servers 2; wait 10s; result 1 pending; servers 1 2"},
	{"n nnn nn nnnn nnnnyy", "down", "result 1 wrong"},
	{"n nnn nn nnnn nnnnyy", "held down", flaps + "; wait 5s; " + flaps},
	{"n nnn nn nnnn nnnnyy", "standby", "result 1 standby"},
	{"n yyy ny nnnn ppyyyy", "doubted", "result 1 full"},
	// Decisions do not see a suspicion, which ends when no other server is left.
	{"n yy- -y nnny ppyyyy", "suspect", "use observe; result 1 refused"},
	{"n yyy nn nnnn yyyyyy", "at an agent's weight 0", "result 1 weightless"},
	{"n yyy nn nnnn ynnnyy", "draining", "luavs drain 1"},
	{"n yyy nn nnnn ynnnyy", "in maintenance", "luavs maintenance 1"},
	{"y nnn y- nyyn ppyyyy", "failing open", failsOpen},
	{"y nnn y- nyyn ppyyyy", "failing open after a force", failsOpen + "; force 1; wait 5s; luavs resume 1"},
	{"y yyy yy yyyy ppyyyy", "forced, wrong response", "result 1 wrong; force 1"},
	{"y yyy yy yyyy ppyyyy", "forced, wrong response, with fail_open", "use fail_open; result 1 wrong; force 1"},
	{"y yyy yy yyyy yyyyyy", "forced, at an agent's weight 0", "result 1 weightless; force 1"},
	{"y yyy yy yyyy ppyyyy", "forced, late", "result 1 late; force 1"},
	{"y yyy yy yyyy ppyyyy", "forced, late, with fail_open", "use fail_open; result 1 late; force 1"},
	{"y yyy yy yyyy ppyyyy", "forced, a script's verdict", "result 1 verdict; force 1"},
	{"y yyy yy yyyy ppyyyy", "forced, late after a verdict", "result 1 verdict; wait 5s; result 1 late; force 1; connections 1"},
	{"y yyy yy yyyy npyy--", "forced, never checked", neverChecked + "; wait 5s; force 1; connections 1"},
	{"y nn- nn nnny npnnyy", "forced, dead", "result 1 refused; force 1"},
	{"y nn- nn nnny npnnyy", "forced, a script cannot connect", "use script; result 1 refused; force 1"},
	// A dead agent is no evidence that the server works, but it must not make all directors ineligible.
	{"y nn- nn nnny ppyyyy", "forced, its agent is dead", "use agent; result 1 refused; force 1"},
	{"y nn- nn nnny npnnyy", "forced, both ports refuse", "use agent; result port refused; result 1 refused; force 1; wait 5s"},
	{"y nn- nn nnny npnnyy", "forced, another port is unreachable", "use agent; result 1 unreachable; force 1"},
	{"n nnn nn nnnn nnnnyy", "forced, waiting for its port", "result 1 refused; wait 5s; force all; luavs resume 2"},
}

const (
	neverChecked = "connections 0; servers 2; wait 10s; result 1 unknown; servers 1 2"
	flaps        = "result 1 wrong; wait 5s; result 1 pass"
	failsOpen    = "use fail_open; result 1 wrong; result 2 wrong; wait 5s"

	// A director waits up to a minute for first results.
	losesOther = "result 2 refused; wait 70s"
)

var questions = []struct {
	name, script string
	ask          func(*site) answer
}{
	{"gets clients", "", (*site).getsClients},

	{"keeps its connection in a drain", "luavs drain 1; wait 40s", (*site).isInTable},
	{"keeps it after its removal", "servers 2; wait 40s", (*site).isInTable},
	{"keeps it after its removal during a stop", "restart; servers 2; wait 40s", (*site).isInTable},

	{"serves until its replacement is checked", "result 3 pending; servers 3; wait 5s", (*site).getsClients},
	{"lets another leave before then", "result 3 pending; servers 1 3; wait 500ms", (*site).hasOtherLeft},

	{"is back in rotation for a roll", "", (*site).satisfiesRoll},
	{"lets a remedy restart the other machine", "use remedy; result side refused; wait 20s", (*site).hasRepaired},
	{"counts for keep", "", (*site).mayDrainOther},
	{"counts for the quorum", "use quorum", (*site).hasQuorum},

	{"makes a vrrp eligible", "use vrrp; " + losesOther, (*site).isEligibleAmongPeers},
	{"also if fit counts all that are up", "use simple-fit; " + losesOther, (*site).isEligibleAmongPeers},
	{"satisfies the guide's fit beside another virtual server", "use guide-fit; " + losesOther, (*site).isEligible},
	{"keeps the guide's announce", "use announce; " + losesOther, (*site).isEligible},
	{"leaves the VIP to a fit that ignores servers", "use constant-fit; " + losesOther, (*site).isEligible},
	{"or that reads only another virtual server", "use side-fit; result side refused; " + losesOther, (*site).isEligible},
}

// A new condition of a server needs a row, and a new safeguard that counts servers needs a question.
func TestEachConditionOfAServerAnswersEachQuestion(t *testing.T) {
	servertest.Slow(t)
	for _, c := range conditions {
		answers := strings.ReplaceAll(c.answers, " ", "")
		if len(answers) != len(questions) {
			t.Fatalf("%s has %d answers, want %d", c.name, len(answers), len(questions))
		}
		for i, q := range questions {
			script := "servers 1 2; wait 5s; connections 1; " + c.script + "; wait 10s; " + q.script
			want := answer(answers[i : i+1])
			if want == either {
				continue
			}
			t.Run(c.name+"/"+q.name, func(t *testing.T) {
				servertest.Sampled(t)
				synctest.Test(t, func(t *testing.T) {
					s := newSite(t)

					s.play(script)

					if got := q.ask(s); got != want {
						t.Errorf("got %s, want %s, after: %s\n%s", got, want, script, s.logged.Take())
					}
				})
			})
		}
	}
}

func TestTheExampleHasTheFitOfTheGuide(t *testing.T) {
	got := fitIn(t, policytest.ReadFile(t, "../../../examples/many-directors/policy.lua"))
	want := fitIn(t, doctest.Snippet(t, guide, "announce-policy"))
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
