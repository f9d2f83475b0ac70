package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

// A Message is the human-readable part of what a notifier sends.
type Message struct {
	// Kind is "problem", "resolved", "note" or "test".
	Kind    string `json:"kind"`
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Host    string `json:"host"`
	Policy  string `json:"policy"`
}

const (
	// maxLines limits the notes in one message.
	maxLines = 20

	// MaxAlerts limits the alerts in one message.
	MaxAlerts = 100

	// MaxSummary limits the summary of an alert, in bytes. maxShortSummary applies once a receiver has rejected it.
	MaxSummary      = 500
	maxShortSummary = 100

	// maxMailSubject limits the subject of a mail, in bytes. maxHeadline leaves room in it for the host name.
	maxMailSubject = 120
	maxHeadline    = 100

	// maxSubject limits the first line of a summary that has several entries, in bytes.
	maxSubject = 200
)

// A report is the difference between the problems that are open now and those that the receiver knows of. It is built
// when a message is due, and discarded after one delivery.
type report struct {
	director string

	// own tracks the problems of this director itself. The problems of servers are in pair if this director reports
	// them as a VRRP master, and otherwise in shared.
	own, shared, pair *tracker

	changes []change

	// isRefresh is true if the report also repeats the open problems that were reported before.
	isRefresh bool

	// holdsNews is true if the report only refreshes and resolves, because an operator has paused the notifier.
	holdsNews bool

	// notes starts with all notes of the report. A delivery removes those that it withholds.
	notes []string

	// urgentAge is how long a critical problem must have been open to be urgent; see [isUrgent].
	urgentAge time.Duration

	// urgent has the urgent problems that the receiver may not know of.
	urgent []urgentKey

	// hasInterimRecord is true if a slow delivery has saved its progress, which the outcome must replace.
	hasInterimRecord bool

	// critical has the critical problems that were open when the report was built, even those that the notifier
	// suppresses. Only a critical problem that is not among them can interrupt the delivery.
	critical map[problemID]bool

	// addresses has the address of each virtual server by name. It is nil unless a problem lists such names.
	addresses map[string]string

	// rows and peerNames are those of the [model.ProblemList].
	rows      map[string]model.RowSummary
	peerNames model.PeerNames
}

func (r *report) trackers() []*tracker { return []*tracker{r.own, r.shared, r.pair} }

// opening returns a problem as a statement for a summary.
func (r *report) opening(p problem.Problem) summary.Statement {
	return summary.Opening(r.withPeerNames(p), r.rows[p.Service], r.addresses)
}

// summaryOf returns a problem in one line, for its alert.
func (r *report) summaryOf(p problem.Problem) string {
	return summary.OpeningLine(r.withPeerNames(p), r.rows[p.Service], r.addresses, MaxSummary)
}

// withPeerNames returns a problem whose evidence names the other directors of its VIP.
func (r *report) withPeerNames(p problem.Problem) problem.Problem {
	p.Evidence = r.peerNames.InProblem(p, p.Evidence)
	return p
}

// An urgentKey identifies an urgent problem. It includes the [reportedProblem.Reach], so that a finding is urgent again
// when it spreads to more virtual servers.
type urgentKey struct {
	id    problemID
	reach int
}

// A change is one alert that a report has to deliver.
type change struct {
	Alert

	// statement is the form of the alert for a summary.
	statement summary.Statement

	// isOpen is true if the alert is about a problem that is not over.
	isOpen bool

	// isRepeat is true if a refresh sends the alert although the receiver has it.
	isRepeat bool

	// isPrecaution is true for the resolution of a problem that the receiver may never have got.
	isPrecaution bool

	// isOfflinePage is true for one of the [offlinePages], which no other director may deliver yet.
	isOfflinePage bool

	// problem is zero for a note.
	problem problemRef

	// relayed is the request of another director that the change carries out, or nil.
	relayed *sharedChange

	// withhold records in the report that the change was not delivered, so that the next report has it again.
	withhold func()
}

// shortened returns a shorter form of a change that the receiver has rejected. A problem is reduced to its subject and
// name, because its evidence may quote a server's response, which may be what the receiver objects to.
func (c change) shortened() change {
	text := c.Summary
	if c.Kind != kindNote {
		text = fmt.Sprintf("%s: %s (shortened)", c.subject(), c.Name)
	}
	c.Summary = textfmt.Printable(text, maxShortSummary)
	c.statement = c.sentence(c.Summary)
	if c.Kind == kindResolved {
		c.Alert = c.resolvedAs(c.Summary)
	}
	return c
}

// addNotes adds a change for each note, which is a line of text from the policy.
func (r *report) addNotes(notes []string) {
	r.notes = slices.Clone(notes)
	for _, note := range notes {
		withhold := func() {
			r.notes = slices.DeleteFunc(r.notes, func(other string) bool { return other == note })
		}
		a := r.own.origin.oneOffAlert(kindNote, note)
		r.changes = append(r.changes, change{Alert: a, statement: a.sentence(note), withhold: withhold})
	}
}

// sortedChanges returns a copy of some changes, the most urgent first.
func sortedChanges(changes []change) []change {
	kindOrder := []string{kindProblem, kindNote, kindResolved}
	severityOrder := []severity{critical, warning, info}
	return slices.SortedStableFunc(slices.Values(changes), func(a, b change) int {
		return cmp.Or(
			cmp.Compare(slices.Index(kindOrder, a.Kind), slices.Index(kindOrder, b.Kind)),
			cmp.Compare(slices.Index(severityOrder, a.Severity), slices.Index(severityOrder, b.Severity)),
			cmp.Compare(rank(a.problemName()), rank(b.problemName())),
		)
	})
}

// alertsOf returns the alerts of the first MaxAlerts changes.
func alertsOf(changes []change) []Alert {
	var alerts []Alert
	for _, c := range changes[:min(len(changes), MaxAlerts)] {
		alerts = append(alerts, c.Alert)
	}
	return alerts
}

// summaryNotification returns a notification whose text summarizes sorted changes.
func (r *report) summaryNotification(changes []change) Notification {
	byKind := map[string][]summary.Statement{}
	for i, c := range changes {
		// An outage and its escalation end with the same words.
		isDuplicate := i > 0 && c.endsOutage() && c.Summary == changes[i-1].Summary
		if isDuplicate {
			continue
		}
		byKind[c.Kind] = append(byKind[c.Kind], c.statement)
	}
	began := summary.DigestOf(byKind[kindProblem])
	ended := summary.DigestOf(byKind[kindResolved])
	lines := began.Lines("")
	for _, note := range byKind[kindNote] {
		lines = append(lines, note.String())
	}
	lines = append(lines, ended.Lines(resolvedPrefix)...)

	kind := changes[0].Kind
	leading, prefix := began, ""
	if kind == kindResolved {
		leading, prefix = ended, resolvedPrefix
	}
	headline := lines[0]
	if kind != kindNote {
		headline = prefix + leading.Headline(maxHeadline-len(prefix))
		if changes[0].Severity == critical {
			headline = prefix + leading.Title(maxHeadline-len(prefix))
		}
		if !leading.IsSingle() {
			lines = slices.Insert(lines, 0, prefix+leading.Headline(maxSubject), "")
		}
	}

	text := strings.Join(lines, "\n") + r.footer()
	m := newNotification(Message{Kind: kind, Subject: lines[0], Text: text}, alertsOf(changes))
	m.headline = headline
	if kind != kindResolved && slices.ContainsFunc(changes, change.endsOutage) {
		// A pager may show only the subject, and the end of an outage must not be missed.
		ending := "; " + resolvedPrefix + ended.Title(maxHeadline)
		m.Subject += ending
		m.headline += ending
	}
	return m
}

func (c change) isCriticalNews() bool { return c.Severity == critical && !c.isRepeat }

func (c change) beginsCriticalProblem() bool { return c.isCriticalProblem() && !c.isRepeat }

func (c change) endsOutage() bool { return c.Kind == kindResolved && c.Severity == critical }

// footer returns the last paragraph of a summary, which is empty if no problem is open.
func (r *report) footer() string {
	open := len(r.own.after) + len(r.shared.after) + len(r.pair.after)
	if open == 0 {
		return ""
	}
	return fmt.Sprintf("\n\nLuaVS now has %s in total. Run luavs status for details.", textfmt.Count(open, "open problem"))
}

// These ranks order the problems in a message: what clients notice comes first, followed by its likely causes.
const (
	rankIsolated = iota
	rankOutage
	rankFinding
	rankServerDown
	rankOther
)

func rank(name problem.Name) int {
	switch name {
	case problem.Isolated:
		return rankIsolated
	case problem.ServerDown:
		return rankServerDown
	}
	kind := name.Kind()
	if kind.IsFinding {
		return rankFinding
	}
	if kind.Severity == problem.Critical {
		return rankOutage
	}
	return rankOther
}
