package summary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

const (
	closedSummary    = "is closed"
	reopeningSummary = "is reopening"
	overdueSummary   = "is still closed after an hour"
)

// ClosureText says who has closed a virtual server, until when and why, and what its clients get. It follows "NAME is",
// and is empty unless the virtual server is closed.
func ClosureText(s *status.ServiceStatus) string {
	c := s.Closure
	if c == nil {
		return ""
	}
	anonymous := "an operator"
	if c.Owner == model.OwnerPolicyClosure {
		anonymous = history.ByPolicy
	}
	text := "closed by " + cmp.Or(c.By, anonymous)
	if c.Expires.IsZero() {
		text += " until it is reopened"
	} else {
		text += " until " + c.Expires.Local().Format(time.DateTime)
	}
	if c.Why != "" {
		text += ": " + c.Why
	}
	// Until the policy has decided, it is not known what takes the place of the servers.
	isDeciding := s.View != nil && s.View.Deciding
	if !s.Settled || isDeciding || s.Foreign {
		return text
	}
	outcome, addr := outcomeOfClosure(s)
	return strings.TrimSpace(text + "; clients " + string(outcome) + " " + addr)
}

// outcomeOfClosure says what the clients of a closed virtual server get, with the address if that is a sorry server.
func outcomeOfClosure(s *status.ServiceStatus) (_ outcome, addr string) {
	at := slices.IndexFunc(s.Members, func(m status.MemberStatus) bool { return m.Weight > 0 })
	switch {
	case at < 0:
		return areRefused, ""
	case s.Members[at].SorryPage:
		return getSorryPage, ""
	}
	return getSorryServer, s.Members[at].Addr
}

// overdueEvidence explains the outage of a virtual server whose closure may have been forgotten.
func overdueEvidence(s *status.ServiceStatus) string {
	name := textfmt.ShellWord(s.Name)
	return ClosureText(s) + "; run luavs reopen " + name + ", or set an end with luavs close " + name + " --for 1h"
}

// closureFacts are what the words of a row say of a closure.
type closureFacts struct {
	// current is nil unless the virtual server is closed, and outcome is what its clients get meanwhile.
	current *model.Closure
	outcome outcome

	// isReopening is true if the summary says so.
	isReopening bool

	// otherSummary is what the summary would be without the closure.
	otherSummary string
}

// noteClosure makes the summary of a row say that its virtual server is closed, unless it has worse to say.
func (r *ServiceSummary) noteClosure(s *status.ServiceStatus) {
	r.Closure = ClosureText(s)
	r.closure = closureFacts{current: s.Closure, otherSummary: r.Summary}
	if s.Closure != nil {
		r.closure.outcome, _ = outcomeOfClosure(s)
	}
	isQuiet := r.Condition == Hand || r.Condition == Well
	switch {
	case s.Closure != nil && isQuiet:
		r.Condition, r.Summary = Hand, closedSummary
	case s.Closure != nil && r.Condition == Warn:
		r.Summary = closedSummary + ", and " + r.Summary
	case s.Reopening && isQuiet:
		r.Condition, r.Summary = Hand, reopeningSummary
		r.closure.isReopening = true
	}
}

// closedRows adds up the rows of closed virtual servers.
type closedRows struct {
	// names has the first names, and texts the first different values of [ServiceSummary.Closure].
	names, texts []string
	count        int
}

func (c *closedRows) add(r ServiceSummary) {
	if r.Closure == "" {
		return
	}
	c.count++
	if len(c.names) < maxReasons {
		c.names = append(c.names, r.Name)
	}
	if len(c.texts) < maxReasons && !slices.Contains(c.texts, r.Closure) {
		c.texts = append(c.texts, r.Closure)
	}
}

// verdict tells of the closures, of which there must be at least one.
func (c *closedRows) verdict() verdict {
	title := history.List(c.names, c.count) + " " + agree(closedSummary, c.count)
	text := "C" + strings.TrimPrefix(strings.Join(c.texts, ". Also "), "c")
	return verdict{condition: Hand, title: title, text: text, topic: aboutRows}
}
