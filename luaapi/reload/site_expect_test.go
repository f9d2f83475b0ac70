//go:build !mutate

package reload

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// This file has what tests observe of a site. Each failure ends the test, because later steps build on earlier ones.

// expectTable waits, and checks the table of one director.
func (d *director) expectTable(wait time.Duration, want string) {
	d.Helper()
	time.Sleep(wait)
	if got := d.table(); got != want {
		d.Fatalf("director %s has %q, want %q", d.name, got, want)
	}
}

// expectTables waits, and checks the table of each running director.
func (s *site) expectTables(wait time.Duration, want string) {
	s.Helper()
	time.Sleep(wait)
	for _, d := range s.lb {
		if d.isRunning() {
			d.expectTable(0, want)
		}
	}
}

// expectOnlyTable is like expectTables. In addition, no kernel may have been changed to any other table since the last
// call, or since forgetTables.
func (s *site) expectOnlyTable(wait time.Duration, want string) {
	s.Helper()
	s.expectTables(wait, want)
	for _, d := range s.lb {
		got := d.takeTables()
		if len(got) > 0 && !slices.Equal(got, []string{want}) {
			s.Fatalf("director %s has had %q, want only %q", d.name, got, want)
		}
	}
}

// expectProbes checks how many probes all directors together make in a second.
func (s *site) expectProbes(perSecond float64) {
	s.Helper()
	const period = 20 * time.Second
	before := s.probeCount()
	time.Sleep(period)
	got := float64(s.probeCount()-before) / period.Seconds()
	if math.Round(got) != perSecond {
		s.Fatalf("got %v probes a second, want %v", got, perSecond)
	}
}

// expectActions waits, and matches the actions since the last call against a regular expression. They are joined as in
// "0 ran, 1 ran". It returns the director of the first action, or nil if there is none.
func (s *site) expectActions(wait time.Duration, pattern string) *director {
	s.Helper()
	got := strings.Join(s.takeActions(wait), ", ")
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		s.Fatalf("the policies did %q, want %q", got, pattern)
	}
	for _, d := range s.lb {
		if strings.HasPrefix(got, d.name+" ") {
			return d
		}
	}
	return nil
}

// expectNoWrites checks that the directors come to rest, instead of overwriting each other's records for ever.
func (s *site) expectNoWrites() {
	s.Helper()
	time.Sleep(5*time.Second + s.writeDelay)
	// Reading the counters resets them.
	s.etcd.Traffic()
	time.Sleep(time.Minute)
	if traffic, _ := s.etcd.Traffic(); traffic.Calls > 0 {
		s.Fatalf("etcd has had the traffic %+v, want none at rest", traffic)
	}
}

// expectReport checks that the status or the event history contains a text.
func (d *director) expectReport(want string) {
	d.Helper()
	current, err := d.set.engine.Status(d.Context())
	must(d, err)
	got := fmt.Sprintf("%+v %v", d.group.Status(), current)
	for _, entry := range d.set.engine.History().Find(history.Query{}).Entries {
		got += "\n" + entry.Text()
	}
	if !strings.Contains(got, want) {
		d.Fatalf("want %q in the reports of director %s:\n%s", want, d.name, got)
	}
}

// expectProblemsAfter waits, and checks the problems that follow from the director's view of the others.
func (d *director) expectProblemsAfter(wait time.Duration, want ...problem.Name) {
	d.Helper()
	time.Sleep(wait)
	current := status.Status{Now: time.Now(), Policies: []status.PolicyStatus{{}}, Share: d.group.Status()}
	expectProblems(d, assess.DirectorProblems(current), want...)
}
