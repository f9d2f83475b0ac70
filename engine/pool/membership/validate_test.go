package membership

import (
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// listOf returns the list of a service with one source, and the problems that the source has reported.
func listOf(decl model.Discovery) (l *List, failures *[]string) {
	l, failures = &List{}, new([]string)
	sources := &Sources{Env: Env{
		Log: slog.New(slog.DiscardHandler), Queue: &schedule.Queue{}, Listed: func(*model.Service, bool, bool) {},
		Failed: func(_ *model.Service, problem string) { *failures = append(*failures, problem) },
	}}
	decl.ID, decl.Every = "registry", time.Minute
	service := &model.Service{Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1)}, Sources: []model.Discovery{decl}}
	sources.Declare(l, service, nil, nil, time.Now())
	return l, failures
}

func member(n, weight int) model.DynamicServer {
	return model.DynamicServer{Addr: ipvstest.RIP(n), Weight: weight}
}

func TestOddEntries(t *testing.T) {
	type list = []model.DynamicServer
	last, one, two := member(9, 1), member(1, 1), member(2, 1)
	unfit := model.DynamicServer{Addr: netip.MustParseAddrPort("[2001:db8::1]:80"), Weight: 1}
	portless := model.DynamicServer{Addr: netip.AddrPortFrom(one.Addr.Addr(), 0), Weight: 1}
	draining, inMaintenance, backup := member(1, 5), member(1, 5), member(1, 5)
	draining.AdminState, inMaintenance.AdminState, backup.Tags = model.AdminDrain, model.AdminMaintenance, `{"tier":1}`
	lightBackup, web1, alias, oldPod := backup, one, one, draining
	lightBackup.Weight, web1.Name, alias.Name, oldPod.Name = 1, "web1", "www", "old"
	lenient, strict := model.Discovery{Lenient: true}, model.Discovery{}
	for name, c := range map[string]struct {
		decl    model.Discovery
		listing model.Listing
		want    list
		problem string
	}{
		"duplicate":           {lenient, model.Listing{Members: list{one, two, portless}}, list{one, two}, ""},
		"serving wins":        {lenient, model.Listing{Members: list{draining, member(1, 0), one}}, list{one}, ""},
		"drain wins":          {lenient, model.Listing{Members: list{inMaintenance, draining}}, list{draining}, ""},
		"lower tier wins":     {lenient, model.Listing{Members: list{backup, one}}, list{one}, ""},
		"two weights":         {lenient, model.Listing{Members: list{one, member(1, 2)}}, list{member(1, 2)}, "192.168.0.1:80 is listed again"},
		"three entries":       {lenient, model.Listing{Members: list{one, one, member(1, 2)}}, list{member(1, 2)}, "skipped 2 entries"},
		"unused backups":      {lenient, model.Listing{Members: list{backup, lightBackup, one}}, list{one}, ""},
		"two names":           {lenient, model.Listing{Members: list{alias, web1}}, list{web1}, `192.168.0.1:80 is listed as "web1" and again as "www"`},
		"a pod in two slices": {lenient, model.Listing{Members: list{web1, web1}}, list{web1}, ""},
		"a reused address":    {lenient, model.Listing{Members: list{oldPod, web1}}, list{web1}, ""},
		"unfit":               {lenient, model.Listing{Members: list{unfit, one}}, list{one}, "skipped 1 entry: server [2001:db8::1]:80"},
		"many skipped":        {strict, model.Listing{Members: list{one}, Skipped: []string{"d", "c", "b", "a"}}, list{one}, "skipped 4 entries: a; b; c"},
		"all bad":             {model.Discovery{Lenient: true, AllowEmpty: true}, model.Listing{Members: list{unfit}}, list{last}, "no entry is valid"},
		"all skipped":         {lenient, model.Listing{Skipped: []string{"a"}, ReallyEmpty: true}, list{last}, "no entry is valid"},
		"empty":               {lenient, model.Listing{}, list{last}, "allow_empty"},
		"empty for a reason":  {lenient, model.Listing{WhyEmpty: "no such name"}, list{last}, "returned an empty list; no such name"},
		"allowed to be empty": {model.Discovery{AllowEmpty: true}, model.Listing{WhyEmpty: "no such name"}, nil, ""},
		"a warning":           {lenient, model.Listing{Members: list{one}, Warning: "no leader"}, list{one}, "no leader"},
		"partial":             {lenient, model.Listing{Members: list{one}, Partial: true}, list{one, last}, ""},
		"partial, changed":    {lenient, model.Listing{Members: list{member(9, 2)}, Partial: true}, list{member(9, 2)}, ""},
		"really empty":        {lenient, model.Listing{ReallyEmpty: true}, nil, ""},
		"strict, a duplicate": {strict, model.Listing{Members: list{one, one}}, list{last}, "entry 2: 192.168.0.1:80 repeats entry 1"},
		"strict, unfit":       {strict, model.Listing{Members: list{unfit, one}}, list{last}, "[2001:db8::1]:80"},
	} {
		t.Run(name, func(t *testing.T) {
			l, _ := listOf(c.decl)
			source := l.Sources()[0]
			source.Receive(model.Listing{Members: list{last}}, nil, time.Now())
			for range 2 { // in both orders
				source.Receive(c.listing, nil, time.Now())
				problem := l.Views()[0].Problem
				if !slices.Equal(source.Members(), c.want) || !strings.Contains(problem, c.problem) || (problem == "") != (c.problem == "") {
					t.Errorf("got %v and the problem %q, want %v and %q", source.Members(), problem, c.want, c.problem)
				}
				slices.Reverse(c.listing.Members)
			}
		})
	}
}

func TestSkippedEntriesAreReportedOnceUntilTheyAreGone(t *testing.T) {
	l, failures := listOf(model.Discovery{Lenient: true})
	source := l.Sources()[0]
	odd := model.Listing{Members: []model.DynamicServer{member(1, 1)}, Skipped: []string{"entry 2: no address"}}
	source.Receive(odd, nil, time.Now())
	source.Receive(model.Listing{}, errors.New("away"), time.Now())
	source.Receive(odd, nil, time.Now())
	source.Receive(model.Listing{Members: odd.Members}, nil, time.Now())
	want := []string{"registry: skipped 1 entry: entry 2: no address", "registry: away"}
	if problem := l.Views()[0].Problem; problem != "" || !slices.Equal(*failures, want) {
		t.Errorf("reported %q, and the problem is %q; want %q and none", *failures, problem, want)
	}
}

func TestOnlyUnresolvedServersStay(t *testing.T) {
	listed, unresolved, gone := member(1, 1), member(2, 1), member(3, 1)
	unresolved.Name, gone.Name = "web2.example", "web3.example"
	l, _ := listOf(model.Discovery{})
	source := l.Sources()[0]
	source.Receive(model.Listing{Members: members{listed, unresolved, gone}}, nil, time.Now())

	source.Receive(model.Listing{Members: members{listed}, Unresolved: map[string]bool{unresolved.Name: true}}, nil, time.Now())

	if want := (members{listed, unresolved}); !slices.Equal(source.Members(), want) {
		t.Errorf("got %v, want %v", source.Members(), want)
	}
}

func TestAListWithTooManyTagsIsRefused(t *testing.T) {
	tags := model.Tags(`{"` + strings.Repeat("x", 1<<20) + `":true}`)
	for servers, wantFailures := range map[int]int{39: 0, 40: 1} {
		l, failures := listOf(model.Discovery{})
		var listing model.Listing
		for n := range servers {
			listing.Members = append(listing.Members, model.DynamicServer{Addr: ipvstest.RIP(n + 1), Weight: 1, Tags: tags})
		}

		l.sources[0].Receive(listing, nil, time.Now())

		if len(*failures) != wantFailures {
			t.Errorf("%d servers with a MiB of tags: got the failures %q, want %d", servers, *failures, wantFailures)
		}
	}
}
