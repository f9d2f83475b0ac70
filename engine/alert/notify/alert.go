package notify

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"luavs/engine/model/problem"
	"luavs/engine/status/summary"
)

// These are the kinds of messages and alerts. Receivers match on them, so they never change.
const (
	kindProblem  = "problem"
	kindResolved = "resolved"
	kindNote     = "note"
	kindTest     = "test"
)

// A severity says how urgent an alert is. The words are those of PagerDuty and of most Prometheus rules.
type severity string

const (
	critical          = severity(problem.Critical)
	warning           = severity(problem.Warning)
	info     severity = "info"
)

// An alertName is the name of a problem, such as "server-down". For a note or a test it equals the kind.
type alertName string

// nameRemoved names a resolved problem whose real name is unknown, because only its ID was saved.
const nameRemoved alertName = "removed"

// An Alert is the machine-readable form of one problem or note. Between the first message and the one that resolves the
// problem only Kind and Summary change, so that a receiver can match the two.
type Alert struct {
	Kind     string    `json:"kind"`
	Name     alertName `json:"name"`
	Key      string    `json:"key"`
	Severity severity  `json:"severity"`
	Service  string    `json:"service"`
	Server   string    `json:"server"`

	// Director is empty if the alert belongs to a whole cluster or VRRP pair.
	Director string `json:"director"`
	Summary  string `json:"summary"`
}

// subject names what the alert is about, such as "web1 in shop".
func (a Alert) subject() string {
	return problem.Problem{ServiceName: a.Service, Server: a.Server}.Subject()
}

// problemName returns the name of the problem that the alert is about.
func (a Alert) problemName() problem.Name { return problem.Name(a.Name) }

// isUnnamed reports whether the alert is empty, which happens when the store had room only for the ID of its problem.
func (a Alert) isUnnamed() bool { return a.Key == "" }

func (a Alert) isCriticalProblem() bool { return a.Kind == kindProblem && a.Severity == critical }

// sentence returns a finished text about the alert as a statement.
func (a Alert) sentence(text string) summary.Statement {
	return summary.Statement{Subject: a.Service, Effect: text, IsSentence: true}
}

const resolvedPrefix = "Resolved: "

// resolvedAs returns the alert that resolves a, with a new summary.
func (a Alert) resolvedAs(summary string) Alert {
	a.Kind = kindResolved
	a.Summary = resolvedPrefix + summary
	return a
}

// An origin is the sender of alerts. It is part of their keys, so that the alerts of different policies and directors
// stay apart at the receiver. The director is empty if several directors must produce the same keys.
type origin struct {
	director, policy string

	// site takes the place of the director in the keys of problems that name no virtual server. Without it, all
	// pairs with a file of the same name would resolve each other's alerts. It may be empty.
	site string

	// pair has the name and the ID of the first vrrp, which tell apart sites with the same VIP. It may be empty.
	pair string

	// policies is [model.ProblemList.Policies], on which the [commonID] of a problem depends.
	policies map[string]bool
}

func (o origin) isCommon() bool { return o.director == "" }

// idOf returns the ID under which the origin reports a problem.
func (o origin) idOf(p problem.Problem) problemID {
	if o.isCommon() {
		return commonID(p.Key(), o.policies)
	}
	return idOf(p.Key())
}

func checksum(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }

func (o origin) keyOf(id problemID) string {
	return fmt.Sprintf("luavs-%08x%s", checksum(o.director+" "+o.policy+o.pair), id.keySuffix())
}

// keySuffix returns the part of a problem's key that is the same for all origins.
func (id problemID) keySuffix() string { return fmt.Sprintf("-%08x", id) }

// identify returns the alert with its Key and Director filled in.
func (o origin) identify(a Alert, id problemID) Alert {
	a.Key = o.keyOf(id)
	a.Director = o.director
	return a
}

// oneOffAlert returns the alert for a note or a test. No later alert resolves it.
func (o origin) oneOffAlert(kind, text string) Alert {
	a := Alert{Kind: kind, Name: alertName(kind), Severity: info, Summary: text}
	id := problemID(checksum(kind + " " + text))
	return o.identify(a, id)
}

// ownOrigin returns the origin of the alerts that concern this director alone.
func (n *Notifier) ownOrigin() origin {
	o := origin{policy: filepath.Base(n.env.Policy)}
	if list := n.problemList(); list != nil {
		o.director = list.Director
	}
	if o.director == "" {
		// An error leaves the name empty, which only makes the keys less specific.
		o.director, _ = os.Hostname()
	}
	return o
}

// commonOrigin returns the origin of the alerts that any director of the pair or cluster may resolve.
func (n *Notifier) commonOrigin(policies map[string]bool) origin {
	o := origin{policy: filepath.Base(n.env.Policy), policies: policies}
	if n.env.VIPs == nil {
		return o
	}
	for _, vip := range n.env.VIPs() {
		if o.site == "" && len(vip.Addresses) > 0 {
			o.site = vip.Addresses[0].Prefix.Addr().String()
		}
		if o.pair == "" && vip.ID != 0 {
			o.pair = fmt.Sprintf(" %s %d", vip.Name, vip.ID)
		}
	}
	return o
}

// A Notification is a message with its alerts. It repeats some fields of the first alert, which is the one that the
// subject describes. Its JSON form is the body that notify.webhook sends.
type Notification struct {
	Message
	Key      string   `json:"key"`
	Severity severity `json:"severity"`
	Service  string   `json:"service"`
	Server   string   `json:"server"`
	Alerts   []Alert  `json:"alerts"`

	// headline is a shorter subject for mail, without the addresses, times and causes of critical problems. It is empty
	// unless the message is a summary.
	headline string
}

// newNotification combines a message with its alerts, of which there must be at least one.
func newNotification(message Message, alerts []Alert) Notification {
	first := alerts[0]
	return Notification{
		Message:  message,
		Key:      first.Key,
		Severity: first.Severity,
		Service:  first.Service,
		Server:   first.Server,
		Alerts:   alerts,
	}
}

func (m Notification) beginsCriticalProblem() bool {
	return m.Kind == kindProblem && m.Severity == critical
}

// notificationOf returns a notification whose text has one line for each alert.
func notificationOf(alerts ...Alert) Notification {
	var summaries []string
	for _, a := range alerts {
		summaries = append(summaries, a.Summary)
	}
	message := Message{Kind: alerts[0].Kind, Subject: summaries[0], Text: strings.Join(summaries, "\n")}
	return newNotification(message, alerts)
}

// alertFor returns the alert for a problem, without a summary.
func (o origin) alertFor(p problem.Problem) Alert {
	a := Alert{
		Kind:     kindProblem,
		Name:     alertName(p.Name),
		Severity: severity(p.Severity),
		Service:  p.ServiceName,
		Server:   p.Server,
	}
	id := o.idOf(p)
	a = o.identify(a, id)
	if o.isCommon() && p.Service == "" {
		a.Key = origin{director: o.site, policy: o.policy, pair: o.pair}.keyOf(id)
	}
	return a
}
