package notify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store"
)

func TestAReloadNeitherRepeatsNorLosesAMessage(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule: "an outage is reported and resolved once",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.reload()
				r.runUntil(2 * time.Minute)
				r.endProblems()
				r.reload()
				r.runUntil(3 * time.Minute)
				r.reload()
			},
			want: []string{"10s web1 in shop down: refused", "2m10s Resolved: web1 in shop up again"},
		},
		{
			rule: "a finding is not repeated after a restart has hidden it for a while",
			script: func(r *rig) {
				r.setOpen(noRoute("shop"))
				r.runUntil(time.Minute)
				r.endProblems()
				r.editList(func(list *model.ProblemList) { list.Complete = false })
				r.reload()
				r.runUntil(2 * time.Minute)
				r.setOpen(noRoute("shop"))
				r.reload()
			},
			want: []string{"7.5s Clients of shop are affected: no-route"},
		},
		{
			rule: "a finding that spreads during a reload is reported again, and resolved once",
			script: func(r *rig) {
				r.setOpen(noRoute("shop"))
				r.runUntil(time.Minute)
				r.setOpen(noRoute("blog", "shop"))
				r.reload()
				r.runUntil(2 * time.Minute)
				r.endProblems()
				r.reload()
				r.runUntil(3 * time.Minute)
				r.reload()
			},
			want: []string{
				"7.5s Clients of shop are affected: no-route",
				"1m7.5s Clients of blog, shop are affected: no-route",
				"2m10s Resolved: no-route no longer found",
			},
		},
	})
}

func TestDirectorsThatShareAStoreEachReportTheirOwnFindings(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		r.setOpen(noRoute())
		r.runUntil(time.Minute)

		r.editList(func(list *model.ProblemList) { list.Director = "lb2" })
		r.reload()
		r.runUntil(2 * time.Minute)

		r.wantTranscript("7.5s Clients are affected: no-route", "1m0s Clients are affected: no-route")
	})
}

func TestProblemsOfWhichOnlyTheIDsFitIntoTheStoreAreStillResolved(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		// The policy still has web1 to web3 at the end, so the notifier can find their names from the IDs.
		r.setOpen(serversDown(300)...)
		r.runUntil(15 * time.Second)

		r.reload()
		r.runUntil(30 * time.Second)
		r.endProblems()
		r.reload()
		r.runUntil(time.Minute)

		resolution := r.mustHaveAccepted(2)[1]
		wantContains(t, resolution.Text, "Resolved: shop: 3 servers up again (web1, web2, web3)")
		wantContains(t, resolution.Text, "problems from before the last reload or restart are resolved")
	})
}

func TestUndeliveredOutagesThatDoNotFitIntoTheStoreAreSentAfterAReload(t *testing.T) {
	const count = 300
	var names []string
	for number := range count {
		names = append(names, fmt.Sprint("site", number))
	}

	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.failWith(errUnreachable)
		r.setOpen(outagesOf(names...)...)
		r.runUntil(10 * time.Second)

		r.acceptAll()
		r.reload()
		r.runUntil(15 * time.Second)

		// A subject names as many virtual servers as fit, and counts the others.
		subject := r.mustHaveAccepted(1)[0].Subject
		named := strings.Count(subject, "site")
		wantContains(t, subject, fmt.Sprintf("and %d more have no server", count-named))
	})
}

// fillStore leaves no room for the values of notifiers. It returns a function that makes room again.
func (r *rig) fillStore() (makeRoom func()) {
	values := r.notifier.storedValues()
	var never time.Time
	stored := 0
	for size := store.MaxValue; size > 0; {
		digits := strings.Repeat("1", size)
		err := values.Set(fmt.Sprint("notify.call 00000000 ", stored), []byte(digits), never)
		if err == nil {
			stored++
		} else {
			size /= 2
		}
	}
	return func() { values.Delete("notify.call 00000000 0") }
}

func TestAProblemThatDidNotFitIntoTheStoreIsSavedWithTheNextMessage(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		makeRoom := r.fillStore()
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)

		makeRoom()
		r.notifier.Add("hello")
		r.runUntil(2 * time.Minute)
		r.reload()
		r.runUntil(3 * time.Minute)

		r.wantTranscript("10s web1 in shop down: refused", "1m10s hello")
	})
}

// Receivers and saved state know problems by these IDs.
func TestTheIDOfAProblemNeverChanges(t *testing.T) {
	tests := []struct {
		name           problem.Name
		wantChecksumOf string
	}{
		{problem.ServerDown, "owner addr"},
		{problem.ServiceAffected, "owner"},
		{problem.Isolated, "isolated"},
		{problem.JobFailed, "job-failed owner addr part"},
		{"no-route", "finding no-route"},
	}
	for _, tt := range tests {
		got := idOf(problem.Key{Name: tt.name, Owner: "owner", Addr: "addr", Part: "part"})

		if want := problemID(checksum(tt.wantChecksumOf)); got != want {
			t.Errorf("%s: got the ID %08x, want %08x, the checksum of %q", tt.name, got, want, tt.wantChecksumOf)
		}
	}
}

// plantSaved puts a value into the store as a release has saved it. Its key is the notifier's ID and the given name.
func (r *rig) plantSaved(name, json string) {
	r.t.Helper()
	var never time.Time
	err := r.notifier.storedValues().Set(r.notifier.Key()+" "+name, []byte(json), never)
	if err != nil {
		r.t.Fatal(err)
	}
}

func TestFindingsOpenAsVersion030SavedThem(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		r.plantSaved("findings of lb1", `{"no-route":1}`)

		r.setOpen(noRoute("shop"))
		r.runUntil(time.Minute)
		r.endProblems()
		r.reload()
		r.runUntil(2 * time.Minute)
		r.reload()
		r.runUntil(3 * time.Minute)

		r.wantTranscript("1m10s Resolved: no-route no longer found")
	})
}

func TestAnUndeliveredProblemAndAFailureOpenAsVersion050SavedThem(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.plantSaved("failure", `"post the message: status 502"`)
		r.plantSaved("problems of lb1", `"AAAABw=="`)
		r.plantSaved("problems of lb1 alerts", `{"7": {
			"kind": "problem", "name": "isolated", "key": "luavs-1-7", "severity": "critical",
			"summary": "No server responds", "owed": true
		}}`)

		r.runUntil(time.Second)
		wantError(t, r.runErr, "status 502")

		r.runUntil(time.Minute)
		wantError(t, r.runErr, "")
		r.wantTranscript(
			"10s Delivered late, and already resolved: No server responds; " +
				"Resolved: the director reaches servers again",
		)
	})
}

func TestAProblemThatAMasterOfVersion050HasReportedIsResolvedWithItsKey(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.plantSaved("pair problems of lb1", `"LipUhw=="`)
		r.plantSaved("pair problems of lb1 alerts", `{"774526087": {
			"kind": "problem", "name": "server-down", "key": "luavs-7d556571-2e2a5487", "severity": "warning",
			"service": "shop", "server": "web1", "director": "", "summary": "web1 in shop down: refused"
		}}`)
		r.become(asMaster)

		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(2 * time.Minute)

		r.wantTranscript("1m10s Resolved: web1 in shop up again")
		const savedKey = "luavs-7d556571-2e2a5487"
		if got := r.mustHaveAccepted(1)[0].Alerts[0].Key; got != savedKey {
			t.Errorf("got a resolution with the key %s, want %s", got, savedKey)
		}
	})
}

// Only the alert of an outage can be rebuilt from its ID, so no other may lose its place to a thousand of them.
func TestOutagesLeaveRoomForTheOtherSavedAlerts(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		others := []problem.Problem{jobFailed(), problem.New(problem.AlertFiring, "half is down").About("farm")}
		reported := problemSet{}
		for _, p := range append(manyOutages(1000), others...) {
			reported[idOf(p.Key())] = reportedProblem{Alert: r.notifier.ownOrigin().alertFor(p)}
		}

		wantError(t, r.notifier.saveProblems("test", reported), "")

		saved := r.notifier.savedProblems("test")
		for _, p := range others {
			id := idOf(p.Key())
			if got, want := saved[id].Key, reported[id].Key; got != want {
				t.Errorf("%s has the key %q, want %q", p.Name, got, want)
			}
		}
	})
}
