package daemon

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// The rule of this table: each outage that outlasts its wait and the pause pages exactly once, and each page is resolved
// exactly once.

const (
	longSurge = 7 * time.Minute

	// pageDelay is the most that a message may be late, even if its director is replaced at the worst moment.
	pageDelay = 100 * time.Second
)

// A pagingStory is a surge, a pause of the pager, and the moment of a disturbance. Times count from the start of the
// surge.
type pagingStory struct {
	lasts, disturbed time.Duration
	pause            pagerPause
}

// A pagerPause begins before the disturbance. The zero value means that there is none.
type pagerPause struct {
	from, until time.Duration

	// isResumed is true if an operator ends the pause, which would otherwise last for hours.
	isResumed bool
}

var (
	overrunPause = pagerPause{from: -10 * time.Second, until: 5 * time.Minute}
	resumedPause = pagerPause{from: -10 * time.Second, until: 5 * time.Minute, isResumed: true}
	amplePause   = pagerPause{from: -10 * time.Second, until: longSurge + 2*time.Minute}
	briefPause   = pagerPause{from: -10 * time.Second, until: time.Minute}
	latePause    = pagerPause{from: 3 * time.Minute, until: time.Hour}
	middlePause  = pagerPause{from: 3 * time.Minute, until: 5 * time.Minute}
)

// pagingStories has a story for each state in which a disturbance can find an alert and a pause.
var pagingStories = map[string]pagingStory{
	"inactive":          {lasts: longSurge, disturbed: -5 * time.Second},
	"pending":           {lasts: longSurge, disturbed: 100 * time.Second},
	"pending in vain":   {lasts: 90 * time.Second, disturbed: 80 * time.Second},
	"firing and unsent": {lasts: longSurge, disturbed: surgeWait + 6*time.Second},
	"firing":            {lasts: longSurge, disturbed: 4 * time.Minute},
	"about to end":      {lasts: longSurge, disturbed: longSurge - time.Second},
	"over and unsent":   {lasts: longSurge, disturbed: longSurge + 6*time.Second},
	"resolved":          {lasts: longSurge, disturbed: longSurge + time.Minute},

	"paused and inactive":            {longSurge, -5 * time.Second, overrunPause},
	"paused and pending":             {longSurge, 100 * time.Second, overrunPause},
	"paused for less than the wait":  {longSurge, 55 * time.Second, briefPause},
	"paused and firing":              {longSurge, 3 * time.Minute, overrunPause},
	"paused and firing, and resumed": {longSurge, 3 * time.Minute, resumedPause},
	"pause about to expire":          {longSurge, overrunPause.until - time.Second, overrunPause},
	"pause expired and page sent":    {longSurge, overrunPause.until + 30*time.Second, overrunPause},
	"firing only within the pause":   {longSurge, 4 * time.Minute, amplePause},
	"over within the pause":          {longSurge, longSurge + 6*time.Second, amplePause},
	"paged, and over in the pause":   {longSurge, longSurge - time.Second, latePause},
	"paged, and outlasts the pause":  {longSurge, 4 * time.Minute, middlePause},
}

// pageDue returns when the page should be sent, if the surge lasts until then.
func (story pagingStory) pageDue() time.Duration {
	if story.pause.from < surgeWait {
		return max(surgeWait, story.pause.until)
	}
	return surgeWait
}

// A disturbance happens to the directors of a site. The first one is in charge, and the last one survives.
type disturbance struct {
	declarations string

	// prepare runs before the story, unless it is nil.
	prepare func(*pagingSite)
	happen  func(directors []*pagingDirector)
}

const sharingPair = pairVRRP + pairShare

// cableOut is long enough for an unplugged backup to stand in, and to try to page.
const cableOut = surgeWait + time.Minute

var commonDisturbances = map[string]disturbance{
	"reload":   {"", nil, reloadAll},
	"restart":  {"", nil, func(all []*pagingDirector) { all[0].stop(); startAfter(10*time.Second, all[0]) }},
	"crash":    {"", nil, func(all []*pagingDirector) { all[0].crash(); startAfter(10*time.Second, all[0]) }},
	"failover": {sharingPair, nil, func(all []*pagingDirector) { all[0].crash() }},

	"pulled cable": {sharingPair, nil, func(all []*pagingDirector) { all[1].pullCable(cableOut) }},
	"rate limit":   {"", (*pagingSite).openBackground, limitRate},
}

var furtherDisturbances = map[string]disturbance{
	"reload of a pair":      {sharingPair, nil, reloadAll},
	"restart of the backup": {sharingPair, nil, func(all []*pagingDirector) { all[1].stop(); all[1].start() }},
	"restart of the master": {sharingPair, nil, func(all []*pagingDirector) { all[0].stop(); all[0].start() }},
	"planned failover":      {sharingPair, nil, func(all []*pagingDirector) { all[0].stop() }},
	"failover and return":   {sharingPair, nil, func(all []*pagingDirector) { all[0].crash(); startAfter(time.Minute, all[0]) }},
	"crash of a leader":     {etcdShare, nil, func(all []*pagingDirector) { all[0].crash() }},
	"failover in a cluster": {pairVRRP + etcdShare, nil, func(all []*pagingDirector) { all[0].crash() }},

	"rate limit in a pair": {sharingPair, (*pagingSite).openBackground, limitRate},
}

func limitRate(all []*pagingDirector) { all[0].site.limitRate() }

func reloadAll(all []*pagingDirector) {
	for _, d := range all {
		d.reload()
	}
}

func startAfter(downtime time.Duration, d *pagingDirector) {
	advance(downtime)
	d.start()
}

type timedStep struct {
	at time.Duration
	do func()
}

// play takes steps at their times after a start. A step that takes time itself delays the next ones.
func play(start time.Time, steps []timedStep) {
	slices.SortStableFunc(steps, func(a, b timedStep) int { return cmp.Compare(a.at, b.at) })
	for _, step := range steps {
		advance(time.Until(start.Add(step.at)))
		step.do()
	}
}

func TestAnOutagePagesOnceAndIsResolvedOnce(t *testing.T) {
	servertest.Slow(t)
	playAllStories(t, commonDisturbances)
}

func TestExtendedAnOutagePagesOnceAndIsResolvedOnce(t *testing.T) {
	servertest.Extended(t)
	playAllStories(t, furtherDisturbances)
}

func playAllStories(t *testing.T, disturbances map[string]disturbance) {
	for name, d := range disturbances {
		for state, story := range pagingStories {
			t.Run(name+"/"+state, func(t *testing.T) {
				servertest.Sampled(t)
				withPagingSite(t, d.declarations, func(s *pagingSite) { s.playStory(story, d) })
			})
		}
	}
}

func (s *pagingSite) stepsOf(p pagerPause) []timedStep {
	if p == (pagerPause{}) {
		return nil
	}
	first, last := s.directors[0], s.directors[len(s.directors)-1]
	if p.isResumed {
		return []timedStep{
			{p.from, func() { first.pausePager(request.Pause{For: "8h"}) }},
			{p.until, func() { last.pausePager(request.Pause{Resume: true}) }},
		}
	}
	return []timedStep{{p.from, func() { first.pausePager(request.Pause{For: (p.until - p.from).String()}) }}}
}

func (s *pagingSite) playStory(story pagingStory, d disturbance) {
	if d.prepare != nil {
		d.prepare(s)
	}
	// The function runs at each full ten seconds, and so first sees the surge five seconds after its start.
	start := time.Now().Truncate(10 * time.Second).Add(25 * time.Second)
	end := start.Add(story.lasts)
	time.AfterFunc(time.Until(start), func() { s.hasSurge.Store(true) })
	time.AfterFunc(time.Until(end), func() { s.hasSurge.Store(false) })
	disturb := timedStep{story.disturbed, func() { d.happen(s.directors) }}
	play(start, append(s.stepsOf(story.pause), disturb))
	advance(time.Until(end) + cableOut + 2*time.Minute)

	due := start.Add(story.pageDue())
	if end.Before(due) {
		s.expectPages("")
		return
	}
	pages := s.expectPages("problem resolved")
	s.expectSoonAfter(due, pages[0])
	s.expectSoonAfter(end, pages[1])
}

func (s *pagingSite) expectSoonAfter(due time.Time, m pagerMessage) {
	s.Helper()
	if delay := m.at.Sub(due); delay < 0 || delay > pageDelay {
		s.Errorf("got %v, want it within %v after %s", m, pageDelay, due.Format(time.TimeOnly))
	}
}

// isFiring reports whether the status of the director shows the alert.
func (d *pagingDirector) isFiring() bool {
	current, err := d.admin.Stream(d.site.Context())
	must(d.site.T, err)
	return len(problem.EvidenceOf(current.Open, problem.AlertFiring)) > 0
}

// startSurge lets a surge last until it has paged.
func (s *pagingSite) startSurge() {
	s.Helper()
	s.hasSurge.Store(true)
	advance(surgeWait + time.Minute)
	s.expectPages("problem")
}

func TestABackupShowsTheAlertsOfTheMasterAndRunsNone(t *testing.T) {
	servertest.Slow(t)
	const idle = `alert "idle" { critical = true, function() return not web.in_charge end }`
	withPagingSite(t, sharingPair+`local web = virtual_server "10.0.0.1:81" { real_server "192.168.0.1:81" }`+idle, func(s *pagingSite) {
		backup := s.directors[1]
		backup.stop()
		backup.start()
		advance(time.Minute)
		if backup.isFiring() {
			s.Error("the backup shows an alert that only it would raise")
		}

		s.startSurge()
		if !backup.isFiring() {
			s.Error("the backup does not show the master's alert")
		}
	})
}

func TestARestartOfABackupDoesNotEndTheAlertInItsHistory(t *testing.T) {
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.startSurge()
		backup := s.directors[1]

		backup.stop()
		backup.start()
		advance(time.Minute)

		for line := range strings.Lines(s.logged.String()) {
			if strings.Contains(line, "problem resolved") && strings.Contains(line, string(problem.AlertFiring)) {
				s.Errorf("the surge goes on, but a director has logged %s", line)
			}
		}
	})
}

func TestInAClusterTheMasterDecidesAlthoughTheBackupLeads(t *testing.T) {
	withPagingSite(t, pairVRRP+etcdShare, func(s *pagingSite) {
		// The first director has won the elections of the cluster, and now loses the VIP.
		prefersSecond := strings.Replace(pairVRRP, "id = 51", `id = 51, prefer = "10.0.0.3"`, 1)
		for _, d := range s.directors {
			d.edit(prefersSecond + etcdShare + surgePolicy)
		}
		advance(time.Minute)
		if s.directors[0].seesTraffic() || !s.directors[1].seesTraffic() {
			s.Fatal("the VIP has not moved")
		}

		s.startSurge()
		s.hasSurge.Store(false)
		advance(pageDelay)

		s.expectPages("problem resolved")
	})
}

func TestADirectorThatMissedTheResolutionDoesNotPageAgain(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.startSurge()
		s.directors[0].crash()
		s.hasSurge.Store(false)
		advance(3 * time.Minute)

		s.directors[0].start()
		advance(3 * time.Minute)

		s.expectPages("problem resolved")
	})
}

func TestWithoutShareTheNewMasterPagesWithTheSameKey(t *testing.T) {
	withPagingSite(t, pairVRRP, func(s *pagingSite) {
		s.startSurge()

		s.directors[0].crash()
		advance(surgeWait + pageDelay)
		s.hasSurge.Store(false)
		advance(pageDelay)

		s.expectPages("problem problem resolved")
	})
}

func TestWithoutShareAFormerMasterResolvesItsPage(t *testing.T) {
	withPagingSite(t, pairVRRP, func(s *pagingSite) {
		s.startSurge()

		s.directors[0].stop()
		s.hasSurge.Store(false)
		startAfter(time.Minute, s.directors[0])
		advance(2 * pageDelay)

		s.expectPages("problem resolved")
	})
}
