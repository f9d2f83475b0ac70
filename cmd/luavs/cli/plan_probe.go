package cli

import (
	"fmt"
	"io"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// printProbes prints what each source and check of a virtual server returned. It reports whether the plan
// can be trusted: each source has a list, and each check could run.
func printProbes(w io.Writer, v *model.ServiceView) (complete bool) {
	complete = true
	for _, s := range v.Sources {
		servers := textfmt.Count(s.Servers, "server")
		switch {
		case s.Problem == "":
			fmt.Fprintf(w, "%s: %s: %s\n", v.Name, s.Name, servers)
		case s.Complete:
			fmt.Fprintf(w, "%s: %s: %s, with a warning: %s\n", v.Name, s.Name, servers, s.Problem)
		default:
			fmt.Fprintf(w, "%s: %s: failed: %s\n", v.Name, s.Name, s.Problem)
			complete = false
		}
	}
	for _, s := range v.Servers {
		for _, c := range s.Checks {
			fmt.Fprintf(w, "%s: %s: %s: %s\n", v.Name, s.Name, c.Label, resultText(c.Last))
			complete = complete && c.Last.Cause != check.Local && c.Last.Cause != check.Script
		}
	}
	return complete
}

// resultText returns a result in words, such as "fail after 3ms: connection refused".
func resultText(r check.Result) string {
	text := fmt.Sprintf("%v after %v", r.Outcome, r.Took.Round(100*time.Microsecond))
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	if advice := r.Advice.String(); advice != "" {
		text += " (" + advice + ")"
	}
	return text
}
