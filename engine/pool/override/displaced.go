package override

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

// An admin state is a drain or a maintenance. Its field Owner says whose admin state it is, such as the operators or
// the policy, and each owner can have one admin state on a server. Its field By only records the account that has set
// it.
//
// Operators who do not pass --owner are all the same owner, and a plain resume ends the admin states of all owners. An
// operator's command can therefore undo what someone else has set. It is carried out anyway, and this file builds the
// warning.

// Displacements describes each admin state of someone else that an operator has replaced or ended on a server, as in
// "this ends the maintenance by alice (bad disk) on LABEL; to restore it, run: luavs maintenance ...".
func (a Author) Displacements(server history.Subject, label string, before, after model.AdminStateSet) (warnings []string) {
	for _, old := range before {
		next := after.Of(old.Owner)
		if !a.displaces(old, next) {
			continue
		}
		effect := "replaces"
		if next.Kind == "" {
			effect = "ends"
		}
		advice := "to restore it"
		if old.Owner.Kind() != model.OwnerOperator {
			// The suggested command line cannot act for another owner. It sets a new admin state that belongs to the operators,
			// which the former owner would never end.
			advice = "only its owner can restore it; to take the server out yourself"
		}
		warnings = append(warnings, fmt.Sprintf("this %s %s on %s; %s, run: %s",
			effect, describeAdminState(old), label, advice, restoringCommand(server, old, time.Now())))
	}
	return warnings
}

// displaces reports whether the change of an owner's admin state from old to next may surprise whoever set it.
func (a Author) displaces(old, next model.AdminState) bool {
	hasSameTimes := next.Until.Equal(old.Until) && next.Expires.Equal(old.Expires)
	isUntouched := next.Kind == old.Kind && next.Why == old.Why && hasSameTimes
	// A command with --owner changes only the admin state that it names, so the change is intended. Derived admin states
	// need no warning either: they come from service discovery or a maintenance window, and no person has set them.
	hasOwnerFlag := a.Owner.Name() != ""
	if isUntouched || hasOwnerFlag || old.Owner.IsDerived() {
		return false
	}
	// Suppose that one operator sets a permanent admin state, and a colleague on the same account repeats it with --for. Owner
	// and By are equal, but the server would return to the rotation without the first operator expecting it.
	gainsExpiry := old.Expires.IsZero() && !next.Expires.IsZero()
	return gainsExpiry || old.Owner != a.Owner || old.By != a.By
}

// Describe lists admin states as describeAdminState describes them.
func Describe(all model.AdminStateSet) string {
	var descriptions []string
	for _, m := range all {
		descriptions = append(descriptions, describeAdminState(m))
	}
	return textfmt.ShortList(descriptions, maxOwners, ", ")
}

// ResumeReason returns the reason of a resume for the event history. It names the admin states that remain, because
// "resumed" alone suggests that the server returns to rotation.
func ResumeReason(why string, remaining model.AdminStateSet) string {
	if len(remaining) == 0 {
		return why
	}
	keptOut := "it stays out because of " + Describe(remaining)
	if why == "" {
		return keptOut
	}
	return why + "; " + keptOut
}

// describeAdminState says whose an admin state is and why it was set, as in "the maintenance by alice (bad disk)".
func describeAdminState(m model.AdminState) string {
	who := cmp.Or(m.By, history.ByPolicy)
	what := string(m.Kind)
	if m.Owner.Kind() == model.OwnerClosure {
		what = "closure"
	} else if m.Owner.Name() != "" && !m.Owner.IsDerived() {
		who += " as " + m.Owner.Name()
	}
	return DescribeCommand(what, who, m.Why)
}

// DescribeCommand returns a phrase such as "the force by alice (broken health page)".
func DescribeCommand(what, by, why string) string {
	return fmt.Sprintf("the %s by %s (%s)", what, cmp.Or(by, history.ByPolicy), cmp.Or(why, "no reason given"))
}

// restoringCommand returns the command line that takes a server out of rotation as an admin state did.
func restoringCommand(server history.Subject, m model.AdminState, now time.Time) string {
	words := []string{"luavs", string(m.Kind), server.Addr, "--service", server.Service}
	if m.Owner.Kind() == model.OwnerOperator && m.Owner.Name() != "" {
		words = append(words, "--owner", m.Owner.Name())
	}
	if !m.Until.IsZero() {
		words = append(words, "--deadline", restoredDeadline(m, now).String())
	}
	if m.Sessions {
		words = append(words, "--sessions")
	}
	if !m.Expires.IsZero() {
		remaining := max(m.Expires.Sub(now).Round(time.Second), time.Second)
		words = append(words, "--for", remaining.String())
	}
	if m.Why != "" {
		words = append(words, "--why", m.Why)
	}
	for i, word := range words {
		words[i] = textfmt.ShellWord(word)
	}
	return strings.Join(words, " ")
}

// restoredDeadline returns the time that remains until an admin state's deadline. If the deadline has passed, it
// returns the original duration, so that clients that connect in the meantime get as much time as the earlier ones.
func restoredDeadline(m model.AdminState, now time.Time) time.Duration {
	start := now
	if !m.Until.After(now) {
		start = m.Since
	}
	return max(m.Until.Sub(start).Round(time.Second), time.Second)
}
