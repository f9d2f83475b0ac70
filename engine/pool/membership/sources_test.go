package membership

import (
	"errors"
	"slices"
	"testing"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

func TestWhichSavedServersReturnAfterARestart(t *testing.T) {
	added := model.Added{Origin: model.OriginAdded, DynamicServer: member(1, 1)}
	listed := model.Added{Origin: "registry", DynamicServer: member(2, 1)}
	ofOldSource := model.Added{Origin: "file", DynamicServer: member(3, 1)}
	retained := model.Added{Origin: "registry", DynamicServer: member(3, 1)}
	tests := map[string]struct{ saved, want []model.Added }{
		"a known source": {[]model.Added{added, listed, ofOldSource}, []model.Added{added, listed}},
		"a new source":   {[]model.Added{added, ofOldSource}, []model.Added{added, retained}},
	}
	for name, tt := range tests {
		before, _ := listOf(model.Discovery{})
		var l List

		before.sources[0].set.Declare(&l, before.service, nil, tt.saved, time.Now())

		if got := l.Saved(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestAServerKeepsFailingUntilAnEditedSourceResponds(t *testing.T) {
	l, _ := listOf(model.Discovery{})
	failing := model.DynamicServer{Addr: ipvstest.RIP(1), Weight: 1, AdminState: model.AdminDrain, Failing: true}
	l.sources[0].Receive(model.Listing{Members: members{failing}}, nil, time.Now())
	declared, _ := l.Resolve()
	edited := *l.service
	edited.Sources = []model.Discovery{{ID: "another registry", Every: time.Minute}}
	var reloaded List

	l.sources[0].set.Declare(&reloaded, &edited, server.List{server.New(l.service, declared[0])}, nil, time.Now())

	if got, _ := reloaded.Resolve(); len(got) != 1 || !got[0].Failing {
		t.Errorf("got %+v, want one failing server", got)
	}
}

func TestOnlyASourceThatHasAlwaysFailedRetainsTheKernelsServers(t *testing.T) {
	failure := errors.New("refused")
	kernel := &ipvs.Entry{Destinations: []ipvs.DestinationEntry{
		{Destination: ipvs.Destination{Addr: ipvstest.RIP(2), Weight: 1}},
		{Destination: ipvs.Destination{Addr: ipvstest.RIP(3)}},
	}}
	tests := map[string]struct {
		runs []error
		want []model.DynamicServer
	}{
		"no run":                 {nil, nil},
		"a failure":              {[]error{failure}, members{member(2, 1)}},
		"a failure after a list": {[]error{nil, failure}, members{member(1, 1)}},
	}
	for name, tt := range tests {
		l, _ := listOf(model.Discovery{})
		for _, err := range tt.runs {
			l.sources[0].Receive(model.Listing{Members: members{member(1, 1)}}, err, time.Now())
		}

		l.RetainInRotation(kernel)

		if got := l.sources[0].Members(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestOnlyADifferentResultIsNews(t *testing.T) {
	same := members{member(1, 1)}
	tests := []struct {
		name      string
		listing   model.Listing
		wantNews  bool
		wantPause time.Duration
	}{
		{"the same list", model.Listing{Members: same}, false, time.Minute},
		{"a short lifetime", model.Listing{Members: same, TTL: time.Millisecond}, false, minInterval},
		{"another list", model.Listing{Members: members{member(2, 1)}}, true, time.Minute},
		{"a warning", model.Listing{Members: same, Warning: "stale"}, true, time.Minute},
		{"a skipped entry", model.Listing{Members: same, Skipped: []string{"no port"}}, true, time.Minute},
		{"an empty list", model.Listing{}, true, maxRetry},
	}
	for _, tt := range tests {
		l, _ := listOf(model.Discovery{})
		s := l.sources[0]
		now := time.Now()
		s.Receive(model.Listing{Members: same}, nil, now)
		var gotNews bool
		s.set.Listed = func(_ *model.Service, isNews, _ bool) { gotNews = isNews }

		s.Receive(tt.listing, nil, now)

		if pause := s.latest.Sub(now); gotNews != tt.wantNews || pause != tt.wantPause {
			t.Errorf("%s: news = %v, next run in %v, want %v, %v", tt.name, gotNews, pause, tt.wantNews, tt.wantPause)
		}
	}
}

func TestASorryServerInRotationIsNotRetainedForAFailedSource(t *testing.T) {
	l, _ := listOf(model.Discovery{})
	sorryServer := ipvs.Destination{Addr: ipvstest.RIP(9), Weight: 1}
	l.service.SorryServers = []ipvs.Destination{sorryServer}
	l.service.SorryPage = &sorrypage.Page{}
	kernel := &ipvs.Entry{Destinations: []ipvs.DestinationEntry{
		{Destination: ipvs.Destination{Addr: ipvstest.RIP(2), Weight: 1}},
		{Destination: sorryServer},
		{Destination: sorrypage.Destination(l.service.Spec.ServiceKey)},
	}}
	l.sources[0].Receive(model.Listing{}, errors.New("refused"), time.Now())

	l.RetainInRotation(kernel)

	if got, want := l.sources[0].Members(), (members{member(2, 1)}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWhichResultsListNobody(t *testing.T) {
	for name, tt := range map[string]struct {
		listing                   model.Listing
		err                       error
		listsNobody, hasResponded bool
	}{
		"servers":                      {listing: model.Listing{Members: members{member(1, 1)}}, hasResponded: true},
		"an empty list":                {listsNobody: true, hasResponded: true},
		"an empty list with a warning": {listing: model.Listing{Warning: "check the token"}, listsNobody: true},
		"an empty part of a list":      {listing: model.Listing{Partial: true}, hasResponded: true},
		"names that do not exist":      {listing: model.Listing{Skipped: []string{"web"}, Vanished: true}, listsNobody: true},
		"invalid entries":              {listing: model.Listing{Skipped: []string{"no port"}}},
		"a failure":                    {err: errors.New("refused")},
	} {
		l, _ := listOf(model.Discovery{})

		l.sources[0].Receive(tt.listing, tt.err, time.Now())

		if l.ListsNobody("registry") != tt.listsNobody || l.LacksResponse() == tt.hasResponded {
			t.Errorf("%s: lists nobody = %v, lacks a response = %v", name, l.ListsNobody("registry"), l.LacksResponse())
		}
	}
}
