package cli

import (
	"errors"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// hostile is what a list, a name server or a checked server may say.
func hostile() string {
	return "web1\x1b[2J\n  10.6.6.6:80  up  1s  1  0  0  forged\n\u009b31m\u202e" + strings.Repeat("x", 100_000)
}

func TestTextOfOthersMakesNoRowInTheStatus(t *testing.T) {
	var b strings.Builder
	open := []problem.Problem{
		problem.New(problem.PolicyRejected, "a.lua:1: "+hostile()).About("a.lua"),
		problem.New(problem.StateUnwritable, hostile()),
		problemOfPolicy(hostile(), problem.ChecksLate, hostile()),
		problemOfPolicy(hostile(), problem.PolicyRestarted, hostile()),
		problemOfPolicy(hostile(), problem.FunctionFailed, hostile()),
	}
	printStatus(&page{out: &b}, status.Status{Open: open, Policies: []status.PolicyStatus{{
		Name: hostile(),
		Services: []status.ServiceStatus{{
			Name: hostile(), Service: hostile(), Scheduler: hostile(), Problem: hostile(), Hint: hostile(), AwaitingReplacement: []string{hostile()},
			Open:     problem.If(problem.DecisionProblem, hostile()),
			Members:  []status.MemberStatus{{Addr: hostile(), Forward: hostile()}},
			Draining: []status.DrainStatus{{Addr: hostile(), Why: hostile()}},
			Sources:  []status.SourceStatus{{Source: hostile(), Problem: hostile()}},
			Servers:  []status.ServerStatus{{Name: hostile(), Addr: hostile(), Reason: hostile()}},
		}},
	}}}, time.Now(), listAllMembers)
	for line := range strings.Lines(b.String()) {
		if strings.HasPrefix(line, "  10.6.6.6:80") && !strings.Contains(b.String(), "NOT APPLIED a.lua:1: web1.[2J\n"+line) {
			t.Errorf("forged: %s", line)
		}
		if strings.ContainsAny(line, "\x1b\u009b\u202e") || len(line) > 4*terminal.MaxLine {
			t.Errorf("%d bytes: %.80q", len(line), line)
		}
	}
}

func TestNoCommandPassesControlCharactersToTheTerminal(t *testing.T) {
	var b strings.Builder
	if code := exitCode(errors.New("web\x1b[2J: é\u009b"), terminal.Writer{Writer: &b}); code != ExitFailed || b.String() != "luavs: web.[2J: é.\n" {
		t.Errorf("printed %q", &b)
	}
}
