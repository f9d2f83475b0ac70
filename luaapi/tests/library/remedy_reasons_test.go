package library_test

import (
	"bytes"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// These tests cover how a remedy tells an operator why a server was not repaired, and when it will be.

const (
	// secondVIP adds a virtual server with the first two servers of remedyPolicy.
	secondVIP = `
shop = virtual_server "10.0.0.2:80" { name = "shop", check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`

	firstFails = ` health["192.168.0.1:80"] = false`
)

var timeInReason = regexp.MustCompile(`\d{4}-\d\d-\d\d [\d:]{8} [\w+-]+`)

func withoutTimes(text string) string { return timeInReason.ReplaceAllString(text, "TIME") }

// lastEntry returns the latest entry of a remedy about 192.168.0.1 in a virtual server.
func lastEntry(l *policytest.Live, service string) (last history.Entry) {
	for _, entry := range l.Engine.History().Find(history.Query{Service: service, Server: "192.168.0.1"}).Entries {
		if strings.HasPrefix(string(entry.Kind), string(history.Remedy)) {
			last = entry
		}
	}
	return last
}

func TestARemedyKeepsTheTimeThatItAnnounces(t *testing.T) {
	servertest.Slow(t)
	for _, tt := range []struct{ fields, announces, then string }{
		{`backoff = "5m",`, "unless it recovers, attempt 2 of 3 follows at TIME", "attempt 2 of 3"},
		{`backoff = "5m", max = 1,`, "unless it recovers, the remedy gives up at TIME", "it has given up after 1 attempt"},
		{`backoff = "5m", max = 1, within = "3m",`, "unless it recovers, attempt 1 of 1 follows at TIME", "attempt 1 of 1"},
		{`backoff = "5s", max = 1, within = "5m", retry = true,`, "it has given up after 1 attempt, and starts over at TIME", "attempt 1 of 1"},
	} {
		t.Run(tt.fields, func(t *testing.T) {
			policytest.WithActivePolicy(t, remedyPolicy(tt.fields, `sleep "20s"`)+secondVIP+firstFails, func(l *policytest.Live) {
				expectReason := func(when, want string) {
					for _, service := range []string{policytest.Service, "shop"} {
						l.Expect(when+" in "+service, withoutTimes(lastEntry(l, service).Reason), want)
					}
				}
				l.Advance(time.Minute)
				announced := timeInReason.FindString(lastEntry(l, "shop").Reason)
				due, err := time.ParseInLocation(time.DateTime+" MST", announced, time.Local)
				if err != nil {
					l.Errorf("no time was announced: %v", err)
					return
				}

				l.Advance(time.Until(due) - time.Second)
				expectReason("just before", tt.announces)
				l.ExpectLogged(announced, 1)

				l.Advance(3 * time.Second)
				expectReason("just after", tt.then)
			})
		})
	}
}

func TestAPausedRemedyPromisesNoAttempt(t *testing.T) {
	policytest.WithActivePolicy(t, remedyPolicy(`name = "restart", backoff = "10m",`, "")+firstFails, func(l *policytest.Live) {
		const promise = "unless it recovers, attempt 2 of 3 follows at TIME"
		l.Advance(time.Minute)
		_, err := l.Engine.Pause(l.Context(), request.Pause{Names: []string{"restart"}, For: "1m"})
		if err != nil {
			l.Fatal(err)
		}

		l.Advance(5 * time.Second)
		l.Expect("during the pause", withoutTimes(lastEntry(l, "").Reason), promise+" or later, because an operator has paused the remedy")

		l.Advance(time.Minute)
		l.Expect("after it", withoutTimes(lastEntry(l, "").Reason), promise)
	})
}

func TestReloadsDoNotFillTheHistoryWithOneWait(t *testing.T) {
	policy := remedyPolicy(`backoff = "10m",`, "") + firstFails
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		for range 3 {
			l.Advance(30 * time.Second)
			l.Load(policy)
		}
		l.Advance(30 * time.Second)

		const want = `remedy: attempt 1 of 3
remedy_waiting: unless it recovers, attempt 2 of 3 follows at TIME`
		l.Expect("history", withoutTimes(remedyHistory(l, "192.168.0.1")), want)
	})
}

// A script may call an operator for each remedy_skipped.
func TestRepairsThatHelpAreNotRecordedAsSkipped(t *testing.T) {
	policytest.WithActivePolicy(t, remedyPolicy("", `sleep "10s" repair_helps = true`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.FailChecks("192.168.0.2:80")
		l.Advance(time.Minute)

		expectRepairCount(l, "in all", 2)
		l.Expect("skipped", l.DescribeEntries(history.RemedySkipped), "")
	})
}

func TestARepairBehindAnotherSaysSoOnce(t *testing.T) {
	policytest.WithActivePolicy(t, remedyPolicy("", `sleep "1h"`)+secondVIP, func(l *policytest.Live) {
		l.FailChecks("192.168.0.3:80")
		l.Advance(10 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)

		const want = "it waits for another repair to finish (at_once = 1); see luavs jobs"
		l.Expect("first VIP", lastEntry(l, policytest.Service).Reason, want)
		l.Expect("second VIP", lastEntry(l, "shop").Reason, want)
		l.ExpectLogged(want, 1)
	})
}

func TestOnlyALongRepairOfAnotherServerReplacesAnObjection(t *testing.T) {
	const fields = `grace = 0, backoff = "10s", only_if = function(ev) return ev.server.ip ~= "192.168.0.1" end,`
	policy := remedyPolicy(fields, `sleep(ev.attempt < 3 and "10s" or "1h")`) + firstFails
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.FailChecks("192.168.0.3:80")
		l.Advance(3 * time.Minute)

		const want = `remedy_skipped: the remedy's only_if does not apply to it
remedy_waiting: it waits for another repair to finish (at_once = 1); see luavs jobs`
		l.Expect("history", remedyHistory(l, "192.168.0.1"), want)
	})
}

func TestARemedySaysThatItsDirectorIsNotInCharge(t *testing.T) {
	for want, master := range map[string]netip.Addr{
		"this director is not the VRRP master":                                                         netip.MustParseAddr("10.0.0.9"),
		"this director is not the VRRP master and hears none, so no director is known to be in charge": {},
	} {
		policytest.WithActivePolicy(t, remedyPolicy(`once = true,`, ""), func(l *policytest.Live) {
			instances := joinFakeVRRP(l).statuses()
			instances[0].Master = master
			l.Env().VIPs = func() []vrrp.Status { return instances }

			l.FailChecks("192.168.0.1:80")
			l.Advance(time.Minute)

			l.Expect("history", remedyHistory(l, "192.168.0.1"), "remedy_waiting: "+want)
			l.ExpectLogged(want, 1)
		})
	}
}

// gaveUp returns the evidence and the advice of the problem remedy-gave-up.
func gaveUp(l *policytest.Live) string {
	for _, p := range l.PolicyStatus().Services[0].Open {
		if p.Name == problem.RemedyGaveUp {
			return withoutTimes(p.Evidence + ". " + p.Advice)
		}
	}
	return ""
}

func TestGivingUpStaysTrueAfterAnEdit(t *testing.T) {
	servertest.Slow(t)
	const afterTwo = "the remedy has given up after 2 attempts. "
	for _, tt := range []struct {
		name, before, after, want string
		repairs                   int
	}{
		{"max is raised", `name = "a", max = 2,`, `name = "a", max = 3,`, "the remedy has given up after 3 attempts. ", 1},
		{"max is lowered", `name = "a", max = 5,`, `name = "a", max = 1,`, afterTwo, 0},
		{"retry is set", `name = "a", max = 2,`, `name = "a", max = 2, retry = true,`, afterTwo + "The remedy starts over at TIME.", 0},
		{"it is renamed", `name = "a", max = 2,`, `name = "b", max = 2,`, afterTwo, 2},
		{"it gets its first name", `max = 2,`, `name = "a", max = 2,`, afterTwo, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, remedyPolicy(tt.before, "")+firstFails, func(l *policytest.Live) {
				l.Advance(150 * time.Second)

				l.Load(remedyPolicy(tt.after, "") + firstFails)
				l.Advance(150 * time.Second)

				l.ExpectIn("problem", gaveUp(l), tt.want)
				expectRepairCount(l, "after the edit", tt.repairs)
			})
		})
	}
}

func TestGivingUpKeepsItsSubjectAfterAnUpgrade(t *testing.T) {
	servertest.Slow(t)
	// The machine fails first in shop, although the other virtual server has the lesser address.
	const shop = `
shop = virtual_server "10.0.0.2:80" { name = "shop", check = asked, real_server "192.168.0.1:81", real_server "192.168.0.2:81" }
health["192.168.0.1:81"] = false`
	policy := remedyPolicy(`name = "a", per = "machine", max = 1,`, "") + shop
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(100 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(30 * time.Second)

		// This is how 0.16.0 has saved the case.
		values := l.Env().Store.Values(l.Env().Name)
		for _, name := range values.Names("") {
			saved, _ := values.Get(name)
			values.Set(name, bytes.ReplaceAll(saved, []byte("problem_key"), []byte("unknown")), time.Time{})
		}
		l.Load(policy + firstFails)
		l.Advance(30 * time.Second)

		var subjects []string
		for _, service := range l.PolicyStatus().Services {
			for _, p := range service.Open {
				if p.Name == problem.RemedyGaveUp {
					subjects = append(subjects, p.Addr)
				}
			}
		}
		l.Expect("subjects", strings.Join(subjects, " "), "192.168.0.1:81")
	})
}

// An API key for one virtual server can read its history.
func TestOnlyTheLogNamesAnotherVirtualServer(t *testing.T) {
	for name, drained := range map[string]int{"it is drained there": 1, "it is the last server there": 2} {
		t.Run(name, func(t *testing.T) {
			policy := remedyPolicy(`per = "machine",`, "") + strings.Replace(secondVIP, "check = asked,", "", 1)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.RunLua(fmt.Sprintf(`assert(shop.servers[%d]:drain { owner = "shop-deploy" })`, drained))
				l.FailChecks("192.168.0.1:80")
				l.Advance(time.Minute)

				history := remedyHistory(l, "192.168.0.1")
				l.ExpectIn("history", history, "in another")
				l.ExpectNotIn("history", history, "shop")
				l.ExpectLogged("other_service=shop", 1)
			})
		})
	}
}

// The alarms of a machine share one search for a server that must be left alone.
func TestAnObjectionThatEndsBetweenTwoAlarmsGivesWayToTheNext(t *testing.T) {
	// The remedy warns for the first alarm that the server is the last one in blog, which then gets its other one back.
	const others = `
blog = virtual_server "10.0.0.3:80" { name = "blog", real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
wiki = virtual_server "10.0.0.4:80" { name = "wiki", real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
function log.warn() blog.servers[2]:resume() sleep "1ms" end
questions = 0`
	const fields = `per = "machine", only_if = function() questions = questions + 1 return true end,`
	policytest.WithActivePolicy(t, remedyPolicy(fields, "")+secondVIP+others+firstFails, func(l *policytest.Live) {
		l.Advance(30 * time.Second) // Both alarms now wait for the same backoff.

		l.RunLua(`assert(blog.servers[2]:drain()) assert(wiki.servers[1]:drain())`)
		l.Advance(34 * time.Second)

		history := remedyHistory(l, "192.168.0.1")
		l.ExpectIn("first alarm", history, "no other server is in rotation in another of its virtual servers")
		l.ExpectIn("second alarm", history, "it is also in another virtual server, where it is kept out")
		l.ExpectLua("calls of only_if", `return questions`, "1")
		expectRepairCount(l, "in all", 1)
	})
}

func TestARemedyContinuesAfterItsWorkerHasFailed(t *testing.T) {
	// The worker reads the clock at each visit.
	const template = `
local clock = os.time
function os.time() if broken then %s end return clock() end
repairs, broken = {}, false
local repair = remedy { name = "restart", backoff = "20s", function(ev) repairs[#repairs + 1] = ev.attempt end }
on("down", %s)` + secondVIP + firstFails
	for _, fault := range []string{`error "no clock"`, `while true do end`} {
		for _, handler := range []string{`repair`, `function(ev) repair(ev) end`} {
			t.Run(fault+" with "+handler, func(t *testing.T) {
				policytest.WithActivePolicy(t, fmt.Sprintf(template, fault, handler), func(l *policytest.Live) {
					l.Advance(10 * time.Second)

					l.RunLua(`broken = true`)
					l.Advance(8 * time.Second)
					l.ExpectIn("problem", l.ProblemsNamed(problem.FunctionFailed), `remedy "restart" at policy.lua:5`)

					l.RunLua(`broken = false`)
					l.Advance(20 * time.Second)
					expectRepairs(l, "afterwards", "1, 2")
					l.Expect("problem afterwards", l.ProblemsNamed(problem.FunctionFailed), "")
				})
			})
		}
	}
}
