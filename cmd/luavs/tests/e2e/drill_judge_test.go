package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// The drill judges the pager by these times.
const (
	outageTime   = time.Minute      // Most clients have failed for so long: an alert must be open.
	recoveryTime = time.Minute      // All were served for so long: the next outage must ring again.
	failoverTime = 15 * time.Second // Failures that end so soon are no reason to ring.
	closingTime  = 3 * time.Minute  // All were served for so long: no alert may be open.
)

// A drillVerdict names a rule of the drill that was broken.
type drillVerdict string

const (
	missedOutage  drillVerdict = "missed"
	missedRepeat  drillVerdict = "not-rung-again"
	falsePage     drillVerdict = "false-page"
	leftOpen      drillVerdict = "left-open"
	clientsFailed drillVerdict = "clients-failed"
	unreported    drillVerdict = "unreported"
)

// A drillPromise is a further rule for a fault that LuaVS should overcome by itself.
type drillPromise struct {
	isKept    func(drillRecord) bool
	otherwise drillVerdict
}

var (
	nobodyFails        = drillPromise{func(r drillRecord) bool { return r.servedFor(r.end) == r.end }, clientsFailed}
	backupServes       = drillPromise{drillRecord.isHarmless, clientsFailed}
	failoverIsReported = drillPromise{drillRecord.isReportedBeforeRepair, unreported}
)

// A drillRecord is what the clients and the pager have seen, in order. The verdicts depend on nothing else.
type drillRecord struct {
	visits []drillVisit
	pages  []drillPage
	end    time.Duration

	// notes has the moments at which the pager's notifier got a note, which does not ring. It ignores planned failovers.
	notes    []time.Duration
	repaired time.Duration // The fault has last been repaired then.
}

// A drillVisit is the result of one client's request.
type drillVisit struct {
	at     time.Duration
	served bool
}

// A drillPage opens or resolves the alert with a key.
type drillPage struct {
	at    time.Duration
	key   string
	opens bool
}

// verdicts returns the rules that were broken at any moment.
func (r drillRecord) verdicts(promises ...drillPromise) (broken []drillVerdict) {
	var hadOutage bool
	var ringsDue int
	for now := time.Duration(0); now <= r.end; now += time.Second {
		open, rings := r.pagerAt(now)
		outage := r.isOutageAt(now)
		switch {
		case outage && open == 0:
			broken = append(broken, missedOutage)
		case outage && rings < ringsDue:
			broken = append(broken, missedRepeat)
		case open > 0 && r.servedFor(now) >= closingTime:
			broken = append(broken, leftOpen)
		}
		hadOutage = hadOutage || outage
		if hadOutage && r.servedFor(now) >= recoveryTime {
			hadOutage, ringsDue = false, rings+1
		}
	}
	if _, rings := r.pagerAt(r.end); rings > 0 && r.isHarmless() {
		broken = append(broken, falsePage)
	}
	for _, promise := range promises {
		if !promise.isKept(r) {
			broken = append(broken, promise.otherwise)
		}
	}
	slices.Sort(broken)
	return slices.Compact(broken)
}

// pagerAt returns how many alerts are open, and how often the pager has rung. A key that is open does not ring again.
func (r drillRecord) pagerAt(now time.Duration) (open, rings int) {
	isOpen := map[string]bool{}
	for _, page := range r.pages {
		switch {
		case page.at > now:
		case !page.opens:
			delete(isOpen, page.key)
		case !isOpen[page.key]:
			isOpen[page.key] = true
			rings++
		}
	}
	return len(isOpen), rings
}

// count returns the results of the requests after one moment, and up to another.
func (r drillRecord) count(from, to time.Duration) (served, failed int) {
	for _, visit := range r.visits {
		switch {
		case visit.at <= from || visit.at > to:
		case visit.served:
			served++
		default:
			failed++
		}
	}
	return served, failed
}

// isOutageAt reports whether most clients have failed for outageTime, without a respite, and go on failing.
func (r drillRecord) isOutageAt(now time.Duration) bool {
	const respite = 10 * time.Second
	began := now - outageTime
	for at := began; at <= min(now+respite, r.end); at += time.Second {
		if _, failed := r.count(at-respite, at); failed == 0 {
			return false
		}
	}
	served, failed := r.count(began, now)
	servedNext, failedNext := r.count(now, now+respite)
	return failed > served && failedNext >= servedNext
}

// servedFor returns the time since a client last failed.
func (r drillRecord) servedFor(now time.Duration) time.Duration {
	for _, visit := range slices.Backward(r.visits) {
		if visit.at <= now && !visit.served {
			return now - visit.at
		}
	}
	return now
}

// isHarmless reports whether each spell of failures has ended within failoverTime.
func (r drillRecord) isHarmless() bool {
	const spellGap = 2 * failoverTime
	first, last := -spellGap, -spellGap
	for _, visit := range r.visits {
		if visit.served {
			continue
		}
		if visit.at-last >= spellGap {
			first = visit.at
		}
		last = visit.at
		if last-first > failoverTime {
			return false
		}
	}
	return true
}

// isReportedBeforeRepair does not count what a faulty director says once it works again.
func (r drillRecord) isReportedBeforeRepair() bool {
	return len(r.notes) > 0 && r.notes[0] < r.repaired
}

func TestDrillVerdicts(t *testing.T) {
	// A character is ten seconds. The clients are all served (.), half served (h) or not served (x). A capital letter
	// opens the alert with that key, and a small one resolves it.
	for _, tt := range []struct {
		name, clients, pager string
		want                 []drillVerdict
	}{
		{"an outage that pages", ".xxxxxxx...", "...A......a", nil},
		{"a silent outage", ".xxxxxxx...", "", []drillVerdict{missedOutage}},
		{"a late page", ".xxxxxxxxx", "........A", []drillVerdict{missedOutage}},
		{"an early resolution", ".xxxxxxxxx", "..A.....a", []drillVerdict{missedOutage}},
		{"a short outage may be silent", ".xxxxx....", "", nil},
		{"a short outage may page", ".xxxxx....", "..A", nil},
		{"half may be silent", ".hhhhhhhh", "", nil},
		{"half may page", ".hhhhhhhh", "..A", nil},
		{"a page without failures", "......", "..A.a", []drillVerdict{falsePage}},
		{"a page for two failovers", ".x.....x..", "..A.a", []drillVerdict{falsePage}},
		{"a second outage rings", "xxxxxxx.......xxxxxxx", ".A........a....A", nil},
		{"a second outage has a new key", "xxxxxxx.......xxxxxxx", ".A.............B", nil},
		{"a second outage is merged", "xxxxxxx.......xxxxxxx", ".A.............A", []drillVerdict{missedRepeat}},
		{"a second outage has its own minute", "xxxxxxx.xxx", ".A.....a..A", nil},
		{"flapping rings once", "xxxxxxx..xxxxxxx", ".A", nil},
		{"one of two alerts stays", "xxx...................", ".AB..a", []drillVerdict{leftOpen}},
	} {
		var r drillRecord
		for second := range 10 * len(tt.clients) {
			r.end = time.Duration(second) * time.Second
			state := tt.clients[second/10]
			r.visits = append(r.visits, drillVisit{r.end, state == '.' || state == 'h' && second%2 == 0})
		}
		for i, letter := range strings.Split(tt.pager, "") {
			key := strings.ToLower(letter)
			r.pages = append(r.pages, drillPage{time.Duration(i) * 10 * time.Second, key, letter != key})
		}
		if got := r.verdicts(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestDrillPromises(t *testing.T) {
	const repaired = time.Minute
	early, late := []time.Duration{repaired / 2}, []time.Duration{repaired + time.Second}
	blip := []drillVisit{{at: time.Second}}
	spell := []drillVisit{{at: time.Second}, {at: failoverTime + 2*time.Second}}
	for i, tt := range []struct {
		promise      drillPromise
		kept, broken drillRecord
	}{
		{nobodyFails, drillRecord{end: repaired}, drillRecord{visits: blip, end: repaired}},
		{backupServes, drillRecord{visits: blip}, drillRecord{visits: spell}},
		{failoverIsReported, drillRecord{notes: early, repaired: repaired}, drillRecord{notes: late, repaired: repaired}},
	} {
		kept, broken := tt.kept.verdicts(tt.promise), tt.broken.verdicts(tt.promise)
		if len(kept) > 0 || !slices.Contains(broken, tt.promise.otherwise) {
			t.Errorf("row %d: got %v if the promise is kept, and %v if it is broken", i, kept, broken)
		}
	}
}
