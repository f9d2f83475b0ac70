package summary

import (
	"slices"
	"testing"

	"luavs/engine/model/history"
	"luavs/engine/status"
)

func TestACommandAndItsEventAreOneLine(t *testing.T) {
	server := func(name string) []history.Subject {
		return []history.Subject{{Service: "tcp 10.0.0.1:80", Name: "shop", Server: name, Addr: name + ":80"}}
	}
	entries := []history.Entry{
		{ID: 1, Kind: history.Add, By: "maria", Count: 1, Subjects: server("web4")},
		{ID: 2, Kind: history.Added, Count: 1, Subjects: server("web4")},
		{ID: 3, Kind: history.Added, Count: 1, Subjects: server("web5")},
		{ID: 4, Kind: history.Remove, By: "maria", Count: 1, Subjects: server("web4")},
		{ID: 5, Kind: history.Removed, Count: 1, Subjects: server("web4"), Changes: 1, Did: []string{"removed web4"}},
	}

	var got []string
	for _, e := range MergeEchoes(entries) {
		got = append(got, e.Text()+"|"+e.DidText())
	}

	want := []string{"web4 in shop added, by maria|", "web5 in shop joined|", "web4 in shop removed, by maria|removed web4"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAViewHasBriefEventsAndTheNameOfTheDirector(t *testing.T) {
	subjects := []history.Subject{{Name: "shop", Server: "web1"}, {Name: "shop", Server: "web2"}}
	down := history.Entry{Kind: history.Down, Count: 2, Subjects: subjects}

	v, err := Look(status.StreamOf(status.Status{Director: "lb1"}), []history.Entry{down}, Query{})

	if err != nil {
		t.Fatal(err)
	}
	if got, want := v.Events[0].Brief, "web1 in shop and 1 more went down"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if v.Director != "lb1" {
		t.Errorf("got the director %q, want lb1", v.Director)
	}
}
