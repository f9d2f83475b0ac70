package history

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A disk encodes only the last value of each key, as the state file does.
type disk map[string]any

func (d disk) Recall() map[string][]byte {
	all := map[string][]byte{}
	for key, value := range d {
		all[key], _ = json.Marshal(value)
	}
	return all
}

func (d disk) Save(key string, value any) {
	d[key] = value
	if value == nil {
		delete(d, key)
	}
}

var shop = Subject{Service: "tcp 10.0.0.1:80", Name: "shop"}

func web(n int) Subject {
	return Subject{shop.Service, shop.Name, fmt.Sprint("web", n), fmt.Sprintf("192.168.%d.%d:80", n/256, n%256)}
}

func expect(t *testing.T, j *Log, q Query, want ...string) {
	t.Helper()
	var got []string
	for _, e := range j.Find(q).Entries {
		got = append(got, e.Text()+"|"+e.DidText())
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestOneCauseIsOneEntryAndEachServerKeepsItsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := &Log{}
		j.Add("p", web(1), Down, "refused", "")
		j.Add("p", web(2), Down, "refused", "")
		j.Did(time.Now(), "p", shop, "removed both")
		seen := j.Find(Query{}).Revision
		j.Add("p", web(1), "up", "ok", "")
		j.Add("p", web(1), Down, "refused", "")
		time.Sleep(time.Minute)
		j.Did(time.Now(), "p", shop, "set web3 to weight 2")
		expect(t, j, Query{Server: "192.168.0.2"}, "web2, web1 in shop went down: refused|removed both")
		expect(t, j, Query{After: seen}, "web1 in shop came up: ok|", "web1 in shop went down: refused|", "shop updated by LuaVS|set web3 to weight 2")
		expect(t, j, Query{Since: time.Now(), Service: "10.0.0.1:80"}, "shop updated by LuaVS|set web3 to weight 2")
	})
}

func TestEachServerOfALargeEntryIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blog := Subject{Service: "tcp 10.0.0.2:80", Name: "blog"}
		before, d := &Log{}, disk{}
		before.UseSaver(d)
		for n := range 30 {
			before.Add("p", web(n), Down, "refused", "")
			before.Did(time.Now(), "p", shop, fmt.Sprint("shop has ", 29-n))
		}
		before.Add("p", Subject{blog.Service, blog.Name, "db", "192.168.9.9:80"}, Down, "refused", "")
		before.Did(time.Now(), "p", blog, "blog has 0")
		j := &Log{}
		j.UseSaver(d)
		expect(t, j, Query{}, "web0 in shop, web1 in shop, web2 in shop and 28 more went down: refused|31 changes of the IPVS table, the last: blog has 0")
		expect(t, j, Query{Server: "web25"}, "web25 in shop, web0 in shop, web1 in shop and 28 more went down: refused|30 changes of the IPVS table, the last: shop has 0")
		expect(t, j, Query{Service: "blog"}, "db in blog went down: refused|blog has 0")
		expect(t, j, Query{Service: "shop"}, "web0 in shop, web1 in shop, web2 in shop and 27 more went down: refused|30 changes of the IPVS table, the last: shop has 0")
		expect(t, j, Query{Within: &[]Subject{blog}}, "db in blog went down: refused|")
	})
}

func TestAFilterShowsNoChangesOfOtherVirtualServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blog := Subject{Service: "tcp 10.0.0.2:80", Name: "blog"}
		j := &Log{}
		j.AddRoutine(time.Now(), "p", web(1), Up, "ok")
		j.Did(time.Now(), "p", shop, "added web1")
		expect(t, j, Query{Service: "shop"}, "web1 in shop came up: ok|added web1")

		j.AddRoutine(time.Now(), "p", Subject{blog.Service, blog.Name, "db", "192.168.9.9:80"}, Up, "ok")
		j.Did(time.Now(), "p", blog, "added db")
		expect(t, j, Query{Service: "shop"}, "web1 in shop came up: ok|")
	})
}

func TestTheOldestDetailsMakeRoom(t *testing.T) { synctest.Test(t, testTheOldestDetailsMakeRoom) }

func testTheOldestDetailsMakeRoom(t *testing.T) {
	j := &Log{}
	for _, reason := range []string{"first", "second"} {
		for n := range maxDetails * 3 / 4 {
			j.Add("p", web(n), Draining, reason, "")
		}
	}
	if found := j.Find(Query{Server: "web999"}).Entries; len(found) == 0 || found[0].Reason != "second" || j.details > maxDetails {
		t.Errorf("with %d details, found %v", j.details, found)
	}
}

func TestNeitherAStormNorRestlessWeightsPushTheNightOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, d := &Log{}, disk{}
		j.UseSaver(d)
		j.Add("p", web(0), "draining", "disk", "maria")
		time.Sleep(time.Minute)
		for n := range 10_000 {
			j.Add("p", web(1+n), Down, fmt.Sprint("no route to ", n), "")
		}
		for range 3000 {
			time.Sleep(time.Second)
			j.Did(time.Now(), "p", shop, "weights")
		}
		expect(t, j, Query{Server: "web0"}, "web0 in shop draining, by maria: disk|")
		if got := j.Find(Query{Service: shop.Service, Server: web(9999).Addr}).Outages; len(got) != 1 {
			t.Errorf("a server that no entry names has the outages %v", got)
		}
		time.Sleep(5 * Week)
		for range 3000 {
			j.Add("p", Subject{}, "reload", "", "")
		}
		if len(d) != maxEntries {
			t.Errorf("%d records are saved", len(d))
		}
	})
}

func TestARestartLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := disk{"7": "damaged"}
		var j *Log
		for _, kind := range []Kind{Down, "up", Down, Down, "up"} {
			time.Sleep(3 * 24 * time.Hour)
			j = &Log{}
			j.UseSaver(d)
			j.Add("p", web(1), kind, "", "")
		}
		found := j.Find(Query{Service: shop.Service, Server: web(1).Addr})
		if o := found.Outages; len(found.Entries) != 5 || found.Revision != 5 || len(o) != 1 || o[0].Until.Sub(o[0].Since) != 6*24*time.Hour || d["7"] != nil {
			t.Errorf("%+v", found)
		}
	})
}

func TestJobsDoNotDisplaceOtherEntries(t *testing.T) {
	var j Log
	j.Add("p", Subject{}, Start, "", "")
	for range maxEntries {
		j.Add("p", Subject{}, JobSkipped, "", "")
	}
	if all := j.Find(Query{}).Entries; len(all) != 1+maxOfJobs || all[0].Kind != Start {
		t.Errorf("%d entries, the first is %+v", len(all), all[0])
	}
}

func TestEvalsNeitherDisplaceOtherEntriesNorAreDisplaced(t *testing.T) {
	var j Log
	j.Add("p", web(0), Down, "refused", "")
	for range maxEntries {
		j.Add("p", Subject{}, Eval, "", "maria")
	}
	if all := j.Find(Query{}).Entries; len(all) != 1+maxEvals || all[0].Kind != Down {
		t.Errorf("%d entries, the first is %+v", len(all), all[0])
	}
	for range maxEntries {
		j.Add("p", Subject{}, Reload, "", "")
	}
	if all := j.Find(Query{}).Entries; all[0].Kind != Eval || all[maxEvals-1].Kind != Eval {
		t.Errorf("the first entries are %+v", all[:2])
	}
}

func TestCommandsOutlastFlappingAndRestarts(t *testing.T) {
	j, d := &Log{}, disk{}
	j.UseSaver(d)
	j.Add("p", web(0), Maintenance, "disk", "maria")
	j.Add("p", web(0), Weight, "", "")
	j.Add("p", web(0), JobStarted, "", "maria")
	for _, noise := range []cause{
		{kind: Down}, {kind: JobSkipped}, {kind: Draining}, {kind: Draining, by: "its source"},
		{kind: Draining, by: "serf event"}, {kind: Resume, by: "the policy on lb2"}, {kind: Maintenance, by: "window backup"},
	} {
		j = &Log{}
		j.UseSaver(d)
		for range maxEntries {
			j.Add("p", web(1), noise.kind, "", noise.by)
		}
	}
	expect(t, j, Query{Server: "web0"}, "web0 in shop put in maintenance, by maria: disk|",
		"web0 in shop had its weight changed|", "web0 in shop started manually, by maria|")
}

func TestCommandsLeaveRoomForOtherEntries(t *testing.T) {
	var j Log
	for range maxEntries + 1 {
		j.Add("p", web(0), Weight, "", "a script")
	}
	for range maxEntries {
		j.Add("p", web(1), Down, "", "")
	}
	all, commands := j.Find(Query{}).Entries, j.Find(Query{Server: "web0"}).Entries
	if len(all) != maxEntries || len(commands) != 500 {
		t.Errorf("%d entries, of which %d are commands", len(all), len(commands))
	}
}

func TestTheVerbAgreesWithSeveralSubjects(t *testing.T) {
	e := Entry{Kind: Problem, Count: 2, Subjects: []Subject{{Name: "shop"}, {Name: "blog"}}}
	if got, want := e.Text(), "shop, blog have a problem"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
