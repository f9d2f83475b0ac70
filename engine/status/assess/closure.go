package assess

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
	outcome, addr := OutcomeOfClosure(s)
	return strings.TrimSpace(text + "; clients " + string(outcome) + " " + addr)
}

// OutcomeOfClosure says what the clients of a closed virtual server get, with the address if that is a sorry server.
func OutcomeOfClosure(s *status.ServiceStatus) (_ Outcome, addr string) {
	at := slices.IndexFunc(s.Members, func(m status.MemberStatus) bool { return m.Weight > 0 })
	switch {
	case at < 0:
		return AreRefused, ""
	case s.Members[at].SorryPage:
		return GetSorryPage, ""
	}
	return GetSorryServer, s.Members[at].Addr
}

// overdueEvidence explains the outage of a virtual server whose closure may have been forgotten.
func overdueEvidence(s *status.ServiceStatus) string {
	name := textfmt.ShellWord(s.Name)
	return ClosureText(s) + "; run luavs reopen " + name + ", or set an end with luavs close " + name + " --for 1h"
}
