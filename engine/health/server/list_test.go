package server

import (
	"testing"
	"testing/synctest"

	"luavs/checks/check"
	"luavs/ipvs"
)

// listOf returns the servers web1, web2 and so on. Each has had the results of one history, with checks that need two
// results to change their state.
func listOf(t *testing.T, histories ...[]check.Result) List {
	var list List
	for i, history := range histories {
		f := newFixture(t, declare(i+1, needingTwoResults))
		for _, result := range history {
			f.report(result)
		}
		list = append(list, f.Server)
	}
	return list
}

var (
	healthy   = results(pass)
	dead      = results(fail)
	falling   = results(pass, fail)
	unchecked = results()
)

func TestAListFindsServersByAddressAndState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list := listOf(t, dead, healthy)

		expect(t, "found", list.Find(list[1].Addr()).Name(), "web2")
		expect(t, "up", list.Up(), []ipvs.Destination{list[1].Destination()})
	})
}

func TestBackupsWaitForTheFirstDecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list := listOf(t, healthy, dead)
		expect(t, "has backups", list.HasBackups(), false)

		list = append(list, after(t, healthy, asBackup).Server)

		expect(t, "has backups", list.HasBackups(), true)
		expect(t, "early", list.Early(), []ipvs.Destination{list[0].Destination()})
	})
}

func TestNewDeclarationsAreMatchedByAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list := listOf(t, healthy, dead, dead)
		decls := []Declaration{declare(1), declare(3), declare(4), declare(5)}
		var kept []string
		keep := func(srv *Server, _ Declaration) { kept = append(kept, srv.Name()) }
		create := func(d Declaration) *Server { return New(nil, d) }

		next, removed := list.Match(decls, keep, create)

		expect(t, "kept", kept, []string{"web1", "web3"})
		expect(t, "next", next.Summary(), "1 of 4 up; not up: web3 refused, web4 unknown, web5 unknown")
		expect(t, "removed", removed.Summary(), "0 of 1 up: web2 refused")
		expect(t, "keeps one up with web1", list.KeepsOneUp(decls), true)
		expect(t, "keeps one up without web1", list.KeepsOneUp(decls[1:]), false)
	})
}

func TestAListIsFallingIfEveryServerThatIsUpHasBegunToFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expect(t, "none is up", listOf(t, dead).AreFalling(), false)
		expect(t, "the last one falls", listOf(t, dead, falling).AreFalling(), true)
		expect(t, "one is healthy", listOf(t, falling, healthy).AreFalling(), false)
	})
}

func TestAFailureThatIsNotRecheckedSoonIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const want = `web2 failed check "check0" (refused), but stays up until 2 runs have failed; ` +
			`set fastinter to recheck it sooner`

		expect(t, "with a falling server", listOf(t, healthy, falling).SlowFailure(), want)
		expect(t, "without one", listOf(t, healthy, dead).SlowFailure(), "")
	})
}

func TestASummaryGivesShortReasons(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for reason, want := range map[string]string{
			"status 503, want 200": "status 503",
			"timeout (after 1s)":   "timeout",
			"(odd)":                "(odd)",
			"":                     "down",
		} {
			failed := results(check.Result{Outcome: check.Fail, Reason: reason})
			summary := listOf(t, healthy, failed, unchecked).Summary()
			expect(t, "summary", summary, "1 of 3 up; not up: web2 "+want+", web3 unknown")
		}
	})
}

func TestASummaryCountsTheServersThatDoNotFit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reason = "the server has accepted the connection but has not answered in time"
		failed := results(check.Result{Outcome: check.Fail, Reason: reason})

		summary := listOf(t, failed, failed, failed, failed).Summary()

		expect(t, "summary", summary, "0 of 4 up: web1 "+reason+", web2 "+reason+" and 2 more")
	})
}
