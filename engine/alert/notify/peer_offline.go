package notify

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
)

// A director without a link takes its own fault for an outage. It tries to page, because it cannot know whether a master
// is left. If that fails, it holds the page when the link returns, and asks its peers. It drops the page only if one of
// them has run the notifier as master ever since, because a false page is better than a lost one.
//
// A false page therefore remains possible:
//   - Without share, or with etcd.
//   - If the cut leaves the link up, the director restarts meanwhile, or its checks still fail after inquiryTime.
//   - If only the link to the servers was down, and share takes over 15 seconds to reconnect.
//   - If the director was master, and the page became due within seconds of the failover.
//   - If the page may have arrived, as with notify.call, or a local mail server has queued it.

const (
	// inquiryTime is how long a page is held for the answer of the peers, and for the checks to recover. It is below
	// maxCriticalRetryDelay, so a true page is no later than its next retry could have been.
	inquiryTime = 20 * time.Second

	// linkPollInterval is how often the link is tested while such a page is being sent.
	linkPollInterval = 20 * time.Millisecond
)

// errLinkIsBack abandons a page that was begun without a link, which would otherwise arrive as soon as that returns.
var errLinkIsBack = errors.New("the link of this director was down")

// isOffline reports whether this director is one of a pair with share, holds no VIP, and lacks the link to hear a
// master. It is safe to call from any goroutine.
func (n *Notifier) isOffline() bool {
	if n.env.VIPs == nil || !n.isShared() || n.env.IsCluster() {
		return false
	}
	vips := n.env.VIPs()
	lacksLink := func(vip vrrp.Status) bool { return vip.Offline }
	isMaster := func(vip vrrp.Status) bool { return vip.State == vrrp.Master }
	return slices.ContainsFunc(vips, lacksLink) && !slices.ContainsFunc(vips, isMaster)
}

// offlinePages has the pages that became due while this director was offline, and that have not left it. They are not
// saved, so after a restart they are ordinary undelivered pages.
type offlinePages struct {
	pages map[pageID]*offlinePage

	// isOffline and isMaster describe this director at the start of the run.
	isOffline, isMaster bool

	// returnedAt is the first run after the link has returned.
	returnedAt time.Time
}

type pageID struct {
	scope   scope
	problem problemID
}

type offlinePage struct {
	due, heldUntil time.Time

	// hadMaster is true once another director has shown that it was in charge since the page became due.
	hadMaster bool
}

func (p *offlinePage) isDecided() bool { return !time.Now().Before(p.heldUntil) }

// follow notes the state of the link at the start of a run, and returns the inquiry that this director has for its peers.
func (o *offlinePages) follow(isOffline bool, ps *peers, masters []leadership.Result) (inquiry stamp) {
	hasReturned := o.isOffline && !isOffline
	if hasReturned {
		o.returnedAt = time.Now()
	}
	o.isOffline = isOffline
	o.isMaster = slices.ContainsFunc(masters, func(m leadership.Result) bool { return m.Location == leadership.Here })

	// Peers that share over another link can answer at once, or else relay the page.
	isCutOff := isOffline && len(ps.responsive()) == 0
	for _, page := range o.pages {
		if page.hadMaster {
			continue
		}
		if isCutOff || hasReturned {
			page.heldUntil = time.Now().Add(inquiryTime)
		}
		if !isCutOff {
			// Each new page and each return of the link thus makes a new inquiry, which no earlier answer matches.
			inquiry = max(inquiry, stamp(page.heldUntil.UnixMicro()))
		}
	}
	return inquiry
}

// readAnswers notes for which pages a master was in charge. It must follow [peers.exchangeInquiries].
func (o *offlinePages) readAnswers(ps *peers, masters []leadership.Result) {
	for _, page := range o.pages {
		page.hadMaster = page.hadMaster || ps.hadMastersSince(page.due, masters)
	}
}

// hasDecided reports whether a report must now drop or send a page.
func (o *offlinePages) hasDecided() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(o.pages)), (*offlinePage).isDecided)
}

// conclude ends the wait of the decided pages, in a report that has no changes yet. If the problem of a dropped page is
// still open, the report finds it as a new one.
func (o *offlinePages) conclude(r *report, log *slog.Logger) (hasDropped bool) {
	for id, page := range o.pages {
		if !page.isDecided() {
			continue
		}
		delete(o.pages, id)
		t := r.pair
		if id.scope != pairScope {
			t = r.own
		}
		known := t.before[id.problem]
		if known.Undelivered && page.hadMaster {
			delete(t.before, id.problem)
			hasDropped = true
			log.Info("dropped an alert from while the link was down, because another director was in charge", "text", known.Summary)
		}
	}
	return hasDropped
}

// forgetSent forgets the pages that have arrived, or may have. Those need their resolution.
func (o *offlinePages) forgetSent(d *delivery) {
	for _, c := range slices.Concat(d.settledChanges(), d.unconfirmed) {
		if c.Kind == kindProblem {
			delete(o.pages, c.pageID())
		}
	}
}

// add records the new pages of a report that may be due to the link. The checks take some time to notice its return, so
// on a backup that includes the pages that become due just afterwards.
func (o *offlinePages) add(r *report) {
	isRecovering := !o.isMaster && time.Since(o.returnedAt) < inquiryTime
	if !o.isOffline && !isRecovering {
		return
	}
	for _, c := range r.changes {
		// An earlier outage may still await its resolution. The notification log keeps that, but not one of isolation.
		isOutage := c.problem.Scope == pairScope && !r.pair.before[c.problem.ID].Undelivered
		isIsolation := c.problemName() == problem.Isolated && !r.own.wasReported(c.problem.ID)
		mayBeDueToLink := isOutage || isIsolation
		isPage := c.beginsCriticalProblem() && mayBeDueToLink
		if isPage && o.pages[c.pageID()] == nil {
			o.pages[c.pageID()] = &offlinePage{due: time.Now(), heldUntil: time.Now().Add(inquiryTime)}
		}
	}
}

// hold withholds the pages from a report once the link is back. Until then, it marks them for the delivery.
func (o *offlinePages) hold(r *report) {
	var admitted []change
	for _, c := range r.changes {
		c.isOfflinePage = o.pages[c.pageID()] != nil
		if c.isOfflinePage && !o.isOffline {
			c.withhold()
		} else {
			admitted = append(admitted, c)
		}
	}
	r.changes = admitted
}

func (c change) pageID() pageID { return pageID{scope: c.problem.Scope, problem: c.problem.ID} }

func hasOfflinePage(changes []change) bool {
	return slices.ContainsFunc(changes, func(c change) bool { return c.isOfflinePage })
}

// followLink keeps the offline pages and the tenures up to date, and exchanges inquiries and answers with the peers.
func (n *Notifier) followLink() {
	masters := n.responsibility.elections.Masters()
	n.tenures.follow(masters)
	if n.peers == nil {
		n.offline = newOfflinePages()
		return
	}
	inquiry := n.offline.follow(n.isOffline(), n.peers, masters)
	n.peers.exchangeInquiries(inquiry, &n.tenures)
	n.offline.readAnswers(n.peers, masters)
}

func newOfflinePages() offlinePages { return offlinePages{pages: map[pageID]*offlinePage{}} }

// A director that was without a link asks its peers how long they have run the notifier as master; see [offlinePages].
// They answer each inquiry once, and with durations, so the evidence is fresh and needs no synchronised clocks.

// maxRunGap is the longest time between two runs of a notifier that is not suspended. It exceeds any [Notifier.Interval].
const maxRunGap = firstRetryDelay + 5*time.Second

// tenures follows how long this director has run the notifier as master without a gap.
type tenures struct {
	byElection map[string]tenure

	// lastRun is when the last run of the notifier ended.
	lastRun time.Time
}

// A tenure has the first and the last run that found this director to be the master of a vrrp.
type tenure struct{ first, last time.Time }

// A tenureAnswer is the response to the inquiry of one director.
type tenureAnswer struct {
	Inquiry stamp `json:"inquiry"`

	// MasterFor has the length of each tenure at the time of the answer, by the name of the election.
	MasterFor map[string]time.Duration `json:"master_for,omitempty"`
}

// follow notes the results of the elections at the start of a run.
func (ts *tenures) follow(masters []leadership.Result) {
	now := time.Now()
	if now.Sub(ts.lastRun) > maxRunGap {
		ts.byElection = nil
	}
	current := map[string]tenure{}
	for _, master := range masters {
		earlier, exists := ts.byElection[master.Election]
		// A preferred director can take the VIP back before its inquiry arrives, and must still get the answer.
		wasJustRelieved := master.Location == leadership.Elsewhere && now.Sub(earlier.last) < inquiryTime
		switch {
		case master.Location == leadership.Here && exists:
			current[master.Election] = tenure{first: earlier.first, last: now}
		case master.Location == leadership.Here:
			current[master.Election] = tenure{first: now, last: now}
		case wasJustRelieved:
			current[master.Election] = earlier
		}
	}
	ts.byElection = current
}

func (ts *tenures) endRun() { ts.lastRun = time.Now() }

func (ts *tenures) answer(inquiry stamp) tenureAnswer {
	lengths := map[string]time.Duration{}
	for election, t := range ts.byElection {
		lengths[election] = time.Since(t.first)
	}
	return tenureAnswer{Inquiry: inquiry, MasterFor: lengths}
}

// exchangeInquiries publishes the inquiry of this director, which is zero for none, and answers those of the others.
func (ps *peers) exchangeInquiries(own stamp, ts *tenures) {
	next := ps.states.own()
	answers := map[string]tenureAnswer{}
	for name, state := range ps.states.values {
		if name == ps.group.Name || state.Inquiry == 0 {
			continue
		}
		answers[name] = next.Answers[name]
		if answers[name].Inquiry != state.Inquiry {
			answers[name] = ts.answer(state.Inquiry)
		}
	}
	next.Inquiry, next.Answers = own, answers
	ps.states.publish(next)
}

// hadMastersSince reports whether the answers to this director's inquiry show that, for each vrrp, another director has
// run the notifier as master since a moment. An answer that took long to arrive can only understate that.
func (ps *peers) hadMastersSince(moment time.Time, masters []leadership.Result) bool {
	inquiry := ps.states.own().Inquiry
	longest := map[string]time.Duration{}
	for _, state := range ps.states.values {
		answer := state.Answers[ps.group.Name]
		if answer.Inquiry != inquiry {
			continue
		}
		for election, length := range answer.MasterFor {
			longest[election] = max(longest[election], length)
		}
	}
	for _, master := range masters {
		if longest[master.Election] <= time.Since(moment) {
			return false
		}
	}
	return len(masters) > 0
}
