package notify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store/identity"
	"luavs/internal/clock/pausable"
)

const sendTimeout = 30 * time.Second

var errNoResponse = fmt.Errorf("the receiver did not respond within %v", sendTimeout)

// A Notifier sends the messages of one declaration in a policy, such as notify.mail {...}.
type Notifier struct {
	// Identity provides [Notifier.Key]. It must be set before the first run.
	Identity *identity.Declaration

	// Pause holds the operator's pause of all notifiers with the same name. It is nil for one without a name.
	Pause model.PauseSwitch

	env      Env
	settings Settings
	coverage Coverage

	// sendToReceiver sends one message in the way of the [Receiver].
	sendToReceiver func(context.Context, Notification) error

	// retryDeferred retries the mail that a server has deferred for some recipients. It is nil for other notifiers.
	retryDeferred func(context.Context) error

	// wasTested is true if a test message has arrived since the last run. That proves that the receiver works, so the
	// next run clears the last failure and retries undelivered messages without delay.
	wasTested atomic.Bool

	*lineage
	runState

	// mu guards the fields below.
	mu sync.Mutex

	// firstChange and lastChange are when the notifier noticed the first and the latest change since the previous
	// report. firstChange is zero if nothing has changed.
	firstChange, lastChange time.Time

	// coveredChecksum serves the same purpose as listVersion, but only for the problems that the notifier covers.
	coveredChecksum uint64

	// notes are the undelivered lines from [Notifier.Add]. The slice is nil until the saved ones are loaded.
	notes []string

	// movedNotes are the notes that a repetition has moved to the end since the last report was built. That report has
	// them in their old place, so they must be sent again.
	movedNotes map[string]bool

	// unfitNotes has, for each VIP, the last note that this director has become ineligible.
	unfitNotes map[string]string
}

// runState is the part of a Notifier that only [Notifier.Run] uses, so it needs no lock.
//
// The problem sets and lastFailure are nil until their first use loads them from the store. They cannot be loaded when
// the notifier is declared, because the previous version of the policy is then still running and may change them.
type runState struct {
	// reportedOwn has the reported, unresolved problems of this director itself, such as a state file that cannot be
	// written.
	reportedOwn problemSet

	// reportedShared has the reported, unresolved problems of servers. The directors of a cluster share this record.
	reportedShared problemSet

	// reportedPair has the unresolved problems of servers that this director has reported as a VRRP master.
	reportedPair problemSet

	// listVersion is the version of the director's problem list at the last run. A run compares it with the current
	// version to detect any change.
	listVersion uint64

	// lostPeers counts the covered problems of the kind vrrp-peer-gone at the last run.
	lostPeers int

	// attemptedUrgent has the urgent problems that the last report tried to deliver. A new urgent problem ends the
	// backoff after a failure, so that it is sent immediately. This set limits each problem to one such attempt, since
	// a receiver that is down would otherwise be tried at every run.
	attemptedUrgent map[urgentKey]bool

	// hasRun is true once this version has had its first turn.
	hasRun bool

	// lastFailure points to the reason of the last failed delivery, or to an empty string if the notifier works. Read
	// it through [Notifier.loadLastFailure].
	lastFailure *string

	// peers is nil unless the director shares state with others. Only then are relay and remoteProblems used.
	peers          *peers
	relay          relay
	remoteProblems remoteProblems

	// inhibited has the problems that are only consequences of another one.
	inhibited inhibited

	// nextRefresh is when the open problems are sent again.
	nextRefresh time.Time

	// nextRenewal is when the saved values are written again, so that they do not expire.
	nextRenewal time.Time

	// rejections limits the attempts for single alerts whose content the receiver has rejected.
	rejections rejections
}

// New returns a notifier that sends the covered problems to a receiver. It does nothing until [Notifier.Run] is called.
func New(env Env, settings Settings, coverage Coverage, to Receiver) *Notifier {
	n := &Notifier{env: env, settings: settings, coverage: coverage, unfitNotes: map[string]string{}}
	n.lineage = newLineage(n)
	to.attach(n)
	return n
}

// String returns [Settings.Label].
func (n *Notifier) String() string { return n.settings.Label }

// ID identifies the notifier among those of all policies. It is the same in each process that loads the policy.
func (n *Notifier) ID() string { return filepath.Base(n.env.Policy) + " " + n.Identity.DefaultKey }

// Key identifies the notifier within its policy, across edits and among directors. It begins the keys of everything that
// the notifier saves.
func (n *Notifier) Key() string { return n.Identity.Key() }

// election names the job whose leader reports in a cluster. Files of one name have it in common, which only gives them
// the same leader.
func (n *Notifier) election() string { return filepath.Base(n.env.Policy) + " " + n.Key() }

// policyName returns the name by which other directors know the policy. It is settled only when the policy is active.
func (n *Notifier) policyName() string { return n.storedValues().PolicyName() }

// isShared reports whether this director shares state with others, in a cluster or a pair.
func (n *Notifier) isShared() bool { return n.env.Candidate.Group.IsDeclared() }

// Run sends the messages that are due. After a failed delivery, every call returns the reason until a message has
// arrived. Calls must not overlap.
func (n *Notifier) Run(ctx context.Context) error {
	hasTurn := n.awaitTurn(ctx)
	if !hasTurn {
		// Without an error, the notifier would count as recovered.
		return ErrCanceled
	}
	defer n.endTurn()
	defer n.handOnFailure()
	defer n.tenures.endRun()
	if n.hasUnseenFailure {
		// Another attempt could outlast this version too, so the status learns of the failure first.
		return n.failure()
	}

	var deferredErr error
	if n.retryDeferred != nil {
		deferredErr = n.retryDeferred(ctx)
	}
	saveTestErr := n.clearFailureIfTested()

	var saveReportErr, renewErr error
	if list := n.problemList(); list != nil {
		saveReportErr = n.reportIfDue(ctx, list)
		n.publishWaitingNotes()
		renewErr = n.renewSavedIfDue(list.Director)
	}
	return errors.Join(n.failure(), saveTestErr, saveReportErr, renewErr, deferredErr)
}

// reportIfDue builds and delivers a report if one is due. It returns an error only if the outcome cannot be saved;
// [Notifier.failure] returns the errors of the delivery.
func (n *Notifier) reportIfDue(ctx context.Context, list *model.ProblemList) error {
	unsuppressed := list

	// These steps happen at every run, because they start the gather period that makes a report due later.
	list = n.withoutStarting(ctx, n.coverage.withoutNoise(list))
	list = n.withoutInhibited(list)
	list = n.coverage.withoutIgnoredQuorums(list)
	n.updateResponsibility(ctx, list)
	n.followLink()
	list = n.withoutOutdated(list)
	list = n.withoutRelieved(list)
	n.followJointProblems(list)
	list = n.withRemoteProblems(list)
	n.gatherListChanges(list)
	n.followPause()
	n.recoveries.observe(list)

	if n.hasDueChanges() {
		n.retries.admitNews()
	}

	// The start and the settled end of a critical problem are sent now, even during a gather period or a backoff.
	_, hasUrgentRelay := n.relay.newlyDue()
	hasWaitedEnough := hasUrgentRelay || n.offline.hasDecided()
	if hasWaitedEnough || n.hasNewUrgentProblem(list) || n.recoveries.hasSettled(list) {
		n.retries.expedite()
	} else if !n.isDue() {
		return nil
	}

	n.resetGathering()
	r := n.newReport(list)
	hasDropped := n.offline.conclude(r, n.env.Log())
	if hasDropped {
		// The next report resolves an earlier outage with the same key, if the notification log has that open.
		n.startGathering()
	}
	r.critical = criticalIDs(n.coverage.withoutIgnoredQuorums(unsuppressed))
	if !r.holdsNews {
		r.addNotes(n.undeliveredNotes())
	}
	if err := n.compare(ctx, r, list); err != nil {
		// A policy or the daemon is stopping, which is no failure of the notifier. Nothing was recorded as reported, so
		// the next report finds the same differences, even if a new version of the policy makes it.
		return nil
	}

	if n.peers != nil {
		r.changes = slices.DeleteFunc(r.changes, func(c change) bool { return n.peers.wasRelayed(c, n.settings.RefreshInterval) })
		n.offline.add(r)
		n.offline.hold(r)
		n.relay.addTo(r)
		if r.holdsNews {
			r.changes = withoutRelayedNews(r.changes)
		}
	}

	n.recoveries = n.recoveries.after(r)
	d := n.deliverReport(ctx, r)
	n.reschedule(d)
	d.publishOutcome()
	saveErr := n.updateLastFailure(d)

	// A delivery stops early if the receiver fails, a backoff is running, or a new urgent problem must go first.
	achievedNothing := d.stoppedEarly && !d.delivered && d.rejection == nil
	mustRemember := r.hasInterimRecord || slices.ContainsFunc(r.trackers(), (*tracker).hasChanged)
	if achievedNothing && !mustRemember && n.peers == nil {
		// There is nothing new to record, and a receiver that is down should not cause a write at each retry. With
		// peers, another director may have delivered something.
		return saveErr
	}
	return errors.Join(saveErr, n.recordReport(r))
}

// newReport returns a report that knows which problems were reported, and has no changes yet.
func (n *Notifier) newReport(list *model.ProblemList) *report {
	director := list.Director
	// In a cluster, only the leader resolves the problems of servers, so the other directors do not load them.
	if n.reportedShared == nil && !n.responsibility.isStandby() {
		n.reportedShared = n.savedProblems(n.sharedProblemsKey())
	}
	if n.reportedOwn == nil {
		n.reportedOwn = n.savedOwnProblems(director)
		n.reportedPair = n.savedProblems(n.pairProblemsKey(director))
	}
	own := n.ownOrigin()
	// Any director of a cluster or a pair may resolve the problem of a server, so its key must not name a director.
	common := n.commonOrigin(list.Policies)
	serversScope, serversOrigin := scope("servers of "+director), own
	if n.env.IsCluster() {
		serversScope, serversOrigin = clusterScope, common
	}
	r := &report{
		director:  director,
		own:       newTracker(scope("problems of "+director), own, n.reportedOwn),
		shared:    newTracker(serversScope, serversOrigin, n.reportedShared),
		pair:      newTracker(pairScope, common, n.reportedPair),
		isRefresh: n.isRefreshDue(),
		holdsNews: n.holdsNews,
		peerNames: list.PeerNames,
		urgentAge: n.urgentAge(),
	}
	if n.peers != nil {
		n.peers.applyTo(r.own, n.responsibility.reportsFor)
		n.peers.applyTo(r.pair, n.responsibility.reportsFor)
		if !n.responsibility.isStandby() {
			n.peers.applyTo(r.shared, n.responsibility.reportsFor)
		}
	}
	return r
}

// compare adds to a report the differences between the current problems and the reported ones. It fails only if the
// engine cannot list the servers, which happens when a policy or the daemon is stopping.
func (n *Notifier) compare(ctx context.Context, r *report, list *model.ProblemList) error {
	addresses, err := n.addressesFor(ctx, list)
	if err != nil {
		return err
	}
	r.addresses = addresses
	r.rows = list.Rows
	n.responsibility.inherit(r)
	n.addOpenProblems(r, list.Open)

	if len(r.own.absent()) > 0 {
		r.addAbsent(r.own, newResolver(list))
	}
	if len(r.shared.absent()) == 0 && len(r.pair.absent()) == 0 {
		return nil
	}

	// To tell a server that has recovered from one that was removed, the resolver needs the list of all servers. That
	// list is expensive, so it is fetched only when a problem of a server may have ended.
	subjects, err := n.env.Handle.Subjects(ctx, list.Policies)
	if err != nil {
		return err
	}
	resolver := newResolver(list)
	resolver.addSubjects(subjects)
	maps.Copy(resolver.undecided, n.responsibility.joint.held)
	resolver.adopted = n.remoteProblems.adopted
	resolver.awaitsPolicies = n.coverage.coversAllPolicies() && !list.Complete
	r.addAbsent(r.shared, resolver)
	r.addAbsent(r.pair, resolver)
	return nil
}

// addOpenProblems adds to a report the open problems that the notifier covers and this director is responsible for.
func (n *Notifier) addOpenProblems(r *report, open []problem.Problem) {
	for _, p := range n.coverage.covered(open, n.env.Policy) {
		// The Part of this kind of problem is the unique name of the notifier that has failed.
		isOwnFailure := p.Name == problem.NotifierFailed && p.Part == n.String()
		if isOwnFailure {
			// A notifier does not report its own failure, because the message could arrive only once the failure is
			// over.
			continue
		}
		t := n.responsibility.trackerFor(r, p)
		if t == nil {
			continue
		}
		election := n.responsibility.electionIn(t, p)
		n.responsibility.joint.reopenOrphan(t, t.origin.idOf(p))
		r.addOpen(t, p, election)
		if t.needsEscalation(p) {
			r.addOpen(t, escalationOf(p), election)
		}
	}
}

// addressesFor returns the address of each virtual server, indexed by name. Messages show addresses, but findings (the
// problems that luavs doctor detects) list only the names of virtual servers. The result is nil if no such finding is
// open.
func (n *Notifier) addressesFor(ctx context.Context, list *model.ProblemList) (map[string]string, error) {
	listsNames := func(p problem.Problem) bool { return len(p.Services) > 0 }
	if !slices.ContainsFunc(list.Open, listsNames) {
		return nil, nil
	}
	subjects, err := n.env.Handle.Subjects(ctx, list.Policies)
	if err != nil {
		return nil, err
	}
	addresses := map[string]string{}
	for _, subject := range subjects {
		addresses[subject.Name] = subject.Service
	}
	return addresses, nil
}

// sendContext returns the context for sending one message. It ignores the cancellation of ctx by a reload, because the
// next version of the policy could not know whether an interrupted message has arrived.
func sendContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return pausable.WithTimeout(pausable.Start(context.WithoutCancel(ctx)), sendTimeout, errNoResponse)
}

// sendWithSender fills in the host and the policy that a message comes from, and sends it. If ctx ends first, it
// returns the cause of the cancellation, such as errNoResponse, which says more than the error of the connection.
func (n *Notifier) sendWithSender(ctx context.Context, m Notification) error {
	// The host name is only displayed, so a message without it is better than none.
	m.Host, _ = os.Hostname()
	m.Policy = n.env.Policy

	err := n.sendToReceiver(ctx, m)
	if err == nil || ctx.Err() == nil {
		return err
	}
	cause := context.Cause(ctx)
	lackedLink := errors.Is(cause, errLinkIsBack) || n.isOffline()
	if lackedLink && isUnsent(err) {
		// Only a page that is known not to have left can be dropped.
		return unsentError{cause}
	}
	return cause
}

// Test sends a message that says it is a test. It returns [ErrSkipped] if the policy skips that message.
func (n *Notifier) Test(ctx context.Context) error {
	ctx, cancel := pausable.WithTimeout(pausable.Start(ctx), sendTimeout, errNoResponse)
	defer cancel()

	test := n.ownOrigin().oneOffAlert(kindTest, "Test of "+n.settings.Kind)
	m := notificationOf(test)
	m.Text = "This is a test of " + n.String() + ". No action is needed."
	return n.sendWithSender(ctx, m)
}

// recordReport remembers and saves what a report has delivered.
func (n *Notifier) recordReport(r *report) error {
	n.reportedOwn = r.own.after
	n.reportedShared = r.shared.after
	n.reportedPair = r.pair.after

	notesErr := n.newest.Load().forgetDeliveredNotes(r.notes)
	return errors.Join(notesErr, n.saveTrackers(r))
}

// saveTrackers saves the problems that the receiver knows of after a report.
func (n *Notifier) saveTrackers(r *report) error {
	save := func(key string, t *tracker) error {
		// A report saves even unchanged problems, in case the store was full at the last attempt. A refresh does not,
		// because refreshes can be seconds apart.
		savesUnchanged := !r.isRefresh && len(t.after) > 0
		if !savesUnchanged && !t.hasChanged() && !r.hasInterimRecord {
			return nil
		}
		return n.saveProblems(key, t.after)
	}
	ownErr := save(n.ownProblemsKey(r.director), r.own)
	pairErr := save(n.pairProblemsKey(r.director), r.pair)

	// In a cluster, the shared record belongs to the leader.
	var sharedErr error
	if !n.responsibility.isStandby() {
		sharedErr = save(n.sharedProblemsKey(), r.shared)
	}
	return errors.Join(ownErr, pairErr, sharedErr)
}
