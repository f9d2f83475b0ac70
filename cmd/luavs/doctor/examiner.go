package doctor

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// An Examiner examines this host again and again, as the daemon does. It reads the cheap facts each time. Where they
// leave open whether clients are served, it follows up with one of the costly steps of [Inspect] and [Facts.Probe].
// The zero Examiner is ready to use.
type Examiner struct {
	// These are of the last examination.
	site                    Site
	facts                   *Facts
	absentVIPs              []packet.Question // another director may have them
	marks                   []markQuestion
	hasReturnedObservations bool

	localClients localClients

	// These are of the follow-ups.
	unclaimed inquiry[packet.Question]
	unmarked  inquiry[markQuestion]
	owners    map[packet.Question][]packet.MAC
	marked    map[ipvs.ServiceKey][]firewall.Destination
}

// A markQuestion asks whether a rule sets a mark. It becomes a new question when a backup takes over, since the rule
// may come with the VIP.
type markQuestion struct {
	key        ipvs.ServiceKey
	isExpected bool
}

// costlySteps are those of a follow-up.
type costlySteps struct {
	askNeighbours func([]packet.Question) (map[packet.Question][]packet.MAC, error)
	readFirewall  func() (firewall.Ruleset, error)
}

// Examine returns the findings about a site. It starts no program and sends no packet.
func (x *Examiner) Examine(ctx context.Context, site Site) []Finding {
	f := Read(site)
	x.localClients.identify(site, f, time.Now(), func() error { return f.readConnections(ctx) })
	return x.examine(site, f)
}

func (x *Examiner) examine(site Site, f *Facts) []Finding {
	x.site, x.facts, x.hasReturnedObservations = site, f, false
	x.absentVIPs = f.absentVIPs(site)
	x.addOwners()
	x.marks = f.markQuestions(site)
	x.addMarks()
	return Examine(site, f)
}

// addOwners adds to the facts what the neighbours have answered, and the silence that has lasted.
func (x *Examiner) addOwners() {
	x.facts.owners = map[neighbour][]packet.MAC{}
	for _, q := range x.absentVIPs {
		if len(x.owners[q]) > 0 || x.unclaimed.hasConfirmed(q) {
			x.facts.owners[neighbour{q.Link, q.Addr}] = x.owners[q]
		}
	}
}

// addMarks does the same for the rules that set marks.
func (x *Examiner) addMarks() {
	x.facts.marked, x.facts.unmarked = x.marked, map[ipvs.ServiceKey]bool{}
	for _, q := range x.marks {
		x.facts.unmarked[q.key] = x.unmarked.hasConfirmed(q)
	}
}

// FollowUp pursues what the last examination has left open, which can take seconds. It reports whether to examine the
// host and follow up again soon, because a fault is being confirmed.
func (x *Examiner) FollowUp(ctx context.Context, now time.Time) (again bool) {
	return x.followUp(now, costlySteps{
		askNeighbours: func(all []packet.Question) (map[packet.Question][]packet.MAC, error) {
			return packet.Neighbours(ctx, all)
		},
		readFirewall: func() (firewall.Ruleset, error) { return firewall.Read(systemRunner(ctx)) },
	})
}

func (x *Examiner) followUp(now time.Time, steps costlySteps) (again bool) {
	wasUndecided := x.isUndecided()
	x.unclaimed.update(x.absentVIPs, now, inquiryInterval, func(all []packet.Question) []packet.Question { return x.findOwners(all, steps) })
	x.unmarked.update(x.marks, now, x.firewallInterval(), func(all []markQuestion) []markQuestion { return x.findRules(all, steps) })
	x.addOwners()
	x.addMarks()
	return wasUndecided || x.isUndecided()
}

func (x *Examiner) isUndecided() bool { return x.unclaimed.isUndecided() || x.unmarked.isUndecided() }

// Observations returns what the last examination and its follow-up have seen. It does so once for each examination.
func (x *Examiner) Observations() []Observation {
	if x.hasReturnedObservations {
		return nil
	}
	x.hasReturnedObservations = true
	return x.facts.observations(x.site)
}

// firewallInterval returns how old the reading of the firewall may be. If clients arrive although a rule is missing,
// only a fresh one tells whether the rule is back or needless.
func (x *Examiner) firewallInterval() time.Duration {
	interval := calmInterval
	for _, s := range x.site.Services {
		switch {
		case s.FWMark == 0:
		case !s.Load.Busy:
			interval = inquiryInterval
		case x.facts.unmarked[s.ServiceKey] && !x.site.Past[needOfMark(s.ServiceKey)].Needless:
			return 0
		}
	}
	return interval
}

// findOwners returns the questions that were sent, and that no host has answered.
func (x *Examiner) findOwners(questions []packet.Question, steps costlySteps) (unanswered []packet.Question) {
	x.owners, _ = steps.askNeighbours(questions) // what could not be asked has no entry, and remains a hint
	for q, owners := range x.owners {
		if len(owners) == 0 {
			unanswered = append(unanswered, q)
		}
	}
	return unanswered
}

// findRules returns the marks that no rule sets. It returns none unless it could read the whole firewall.
func (x *Examiner) findRules(questions []markQuestion, steps costlySteps) (unmarked []markQuestion) {
	rules, err := steps.readFirewall()
	x.marked = map[ipvs.ServiceKey][]firewall.Destination{}
	for _, q := range questions {
		destinations, possible := rules.Marked(q.key)
		if possible {
			x.marked[q.key] = destinations
		} else if err == nil {
			unmarked = append(unmarked, q)
		}
	}
	return unmarked
}

// absentVIPs returns the questions for each VIP that this host lacks and LuaVS does not manage, if its network can be
// asked.
func (f *Facts) absentVIPs(site Site) (all []packet.Question) {
	seen := map[packet.Question]bool{}
	for _, s := range site.Services {
		for _, vip := range site.vipsOf(s) {
			_, floating := site.Floating[vip]
			if floating || f.delivers(s, vip) {
				continue
			}
			for _, q := range f.searchFor(site, s, vip) {
				if !seen[q] {
					seen[q] = true
					all = append(all, q)
				}
			}
		}
	}
	return all
}

func (f *Facts) markQuestions(site Site) (all []markQuestion) {
	for _, s := range site.Services {
		if s.FWMark != 0 {
			all = append(all, markQuestion{key: s.ServiceKey, isExpected: f.expectsMark(site, s)})
		}
	}
	return all
}

const (
	// inquiryInterval is how long the result of an inquiry is used.
	inquiryInterval = 30 * time.Second

	// calmInterval applies instead while clients show that all is well.
	calmInterval = 5 * time.Minute

	// inquiryPatience is how long a fault must last to count. It outlasts a failover of keepalived, during which no
	// host has the VIP, and a reload of the firewall, during which a rule may be absent.
	inquiryPatience = 5 * time.Second
)

// An inquiry repeats a test that is too costly for every examination, and remembers which subjects keep failing it.
type inquiry[Subject comparable] struct {
	testedAt     time.Time
	subjects     map[Subject]bool
	failingSince map[Subject]time.Time
}

// update runs the test after an interval or for a new subject, and forgets all other subjects. The test returns those
// that fail it.
func (q *inquiry[Subject]) update(subjects []Subject, now time.Time, interval time.Duration, test func([]Subject) []Subject) {
	current := make(map[Subject]bool, len(subjects))
	for _, s := range subjects {
		current[s] = true
	}
	maps.DeleteFunc(q.failingSince, func(s Subject, _ time.Time) bool { return !current[s] })
	hasNew := slices.ContainsFunc(subjects, func(s Subject) bool { return !q.subjects[s] })
	q.subjects = current
	isDue := hasNew || q.isUndecided() || now.Sub(q.testedAt) >= interval
	if len(subjects) == 0 || !isDue {
		return
	}
	failing := map[Subject]time.Time{}
	for _, s := range test(subjects) {
		failing[s] = cmp.Or(q.failingSince[s], now)
	}
	q.testedAt, q.failingSince = now, failing
}

// hasConfirmed reports whether a subject has failed for long enough.
func (q *inquiry[Subject]) hasConfirmed(s Subject) bool {
	since, fails := q.failingSince[s]
	return fails && q.testedAt.Sub(since) >= inquiryPatience
}

// isUndecided reports whether a subject has only just begun to fail.
func (q *inquiry[Subject]) isUndecided() bool {
	for s := range q.failingSince {
		if !q.hasConfirmed(s) {
			return true
		}
	}
	return false
}

// sampleReuseFactor limits the repeated samples of localClients to a tenth of a percent of one core.
const sampleReuseFactor = 1000

// localClients finds out whether a virtual server is busy without its VIP only because its clients are programs on the
// director. That takes a sample of the connection table. Such a set-up can last for ever, so a sample that has
// shown it is used again for a while. Any other conclusion rests on a fresh sample.
type localClients struct {
	sample    Sample
	explained map[ipvs.ServiceKey]bool // the sample has shown no other clients
	expires   time.Time
}

// identify gives the facts a sample if they need one. The function read gives them a fresh one.
func (l *localClients) identify(site Site, f *Facts, now time.Time, read func() error) {
	services := f.busyWithoutVIP(site)
	if len(services) == 0 {
		*l = localClients{}
		return
	}
	isUnexplained := func(s Service) bool { return !l.explained[s.ServiceKey] }
	if now.Before(l.expires) && !slices.ContainsFunc(services, isUnexplained) {
		f.connections = l.sample
		return
	}

	f.missed("the connection table", read())
	l.sample = f.connections
	l.expires = now.Add(sampleReuseFactor * l.sample.Cost)
	l.explained = map[ipvs.ServiceKey]bool{}
	for _, s := range services {
		l.explained[s.ServiceKey] = !f.clientsArrive(s)
	}
}

func (f *Facts) busyWithoutVIP(site Site) (all []Service) {
	for _, s := range site.Services {
		vip := s.Addr.Addr()
		if s.Load.Busy && f.presenceOfVIP(site, s, vip) == missing && !site.Past[needOfVIP(vip)].Needless {
			all = append(all, s)
		}
	}
	return all
}
