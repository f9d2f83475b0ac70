package summary

import (
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

const (
	closedSummary    = "is closed"
	reopeningSummary = "is reopening"
)

// closureFacts are what the words of a row say of a closure.
type closureFacts struct {
	// current is nil unless the virtual server is closed, and outcome is what its clients get meanwhile.
	current *model.Closure
	outcome assess.Outcome

	// isReopening is true if the summary says so.
	isReopening bool

	// otherSummary is what the summary would be without the closure.
	otherSummary string
}

// noteClosure makes the summary of a row say that its virtual server is closed, unless it has worse to say.
func (r *ServiceSummary) noteClosure(s *status.ServiceStatus) {
	r.Closure = assess.ClosureText(s)
	r.closure = closureFacts{current: s.Closure, otherSummary: r.Summary}
	if s.Closure != nil {
		r.closure.outcome, _ = assess.OutcomeOfClosure(s)
	}
	isQuiet := r.Condition == assess.Hand || r.Condition == assess.Well
	switch {
	case s.Closure != nil && isQuiet:
		r.Condition, r.Summary = assess.Hand, closedSummary
	case s.Closure != nil && r.Condition == assess.Warn:
		r.Summary = closedSummary + ", and " + r.Summary
	case s.Reopening && isQuiet:
		r.Condition, r.Summary = assess.Hand, reopeningSummary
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
	if len(c.names) < phrase.MaxReasons {
		c.names = append(c.names, r.Name)
	}
	if len(c.texts) < phrase.MaxReasons && !slices.Contains(c.texts, r.Closure) {
		c.texts = append(c.texts, r.Closure)
	}
}

// verdict tells of the closures, of which there must be at least one.
func (c *closedRows) verdict() verdict {
	title := history.List(c.names, c.count) + " " + phrase.Agree(closedSummary, c.count)
	text := "C" + strings.TrimPrefix(strings.Join(c.texts, ". Also "), "c")
	return verdict{condition: assess.Hand, title: title, text: text, topic: aboutRows}
}
