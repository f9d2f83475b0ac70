package server

import (
	"cmp"
	"fmt"
	"strings"

	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// maxSummaryBytes limits the part of a summary that names servers, leaving room to count those that do not fit.
const maxSummaryBytes = textfmt.MaxReason - len(" and 1000000 more")

// Summary says in one line how many servers are up, and why the others are not, as in
// "1 of 3 up; not up: web1 status 503, web2 draining". Servers that do not fit the line are counted.
func (l List) Summary() string {
	var others List
	for _, srv := range l {
		if srv.State() != model.StateUp {
			others = append(others, srv)
		}
	}
	up := len(l) - len(others)
	summary := fmt.Sprintf("%d of %d up", up, len(l))

	separator := ": "
	if up > 0 {
		separator = "; not up: "
	}
	for i, srv := range others {
		longer := summary + separator + srv.Name() + " " + srv.shortReason()
		// The first server is always named. If it fills the line, OneLine may cut off the count of the others, which
		// still follows from "N of M up".
		if i > 0 && len(longer) > maxSummaryBytes {
			summary += " " + textfmt.AndMore(len(others)-i)
			break
		}
		summary = longer
		separator = ", "
	}
	return textfmt.OneLine(summary)
}

// shortReason says in a few words why the server is not up. For a server that is down, that is its reason up to the
// first comma or parenthesis: "status 503, want 200" becomes "status 503". Cutting at punctuation is a guess, since
// a reason can be any text from a user's script, so the result is for display only.
func (srv *Server) shortReason() string {
	state := srv.State()
	if state != model.StateDown {
		return state.String()
	}

	reason := srv.reason
	if end := strings.IndexAny(reason, ",("); end > 0 {
		reason = strings.TrimSpace(reason[:end])
	}
	return cmp.Or(reason, state.String())
}
