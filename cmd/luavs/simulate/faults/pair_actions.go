package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// An Origin is the kind of code that makes a call.
type Origin int

// The origins. A task or a timer has that of the code that has started it.
const (
	InJob Origin = iota
	InRoll
	InRemedy
	InHandler
	InVIPHandler
)

// An Action is a program or a request of the policy's own logic that may change something. Reads, health checks, sources
// and notifiers make none.
type Action struct {
	At   time.Duration
	Line string // such as "web.lua:7"

	// Name is that of the call, and Field the one that has its Destination. Content is all that it sends.
	Name, Field, Destination, Content string

	Origin Origin
	Event  string // of the handler, or empty

	// MayRepeat is true in a handler that must be safe to run twice.
	MayRepeat bool

	// IsComplete is false if the call was interrupted, so that it may or may not have taken effect.
	HasFailed, IsComplete bool

	// By names the director that has made the call, and Master the one that was in charge at the time.
	By, Master string
}

// fields returns the Lua table that matches calls of this kind whose destination contains a text.
func (a Action) fields(text string) string {
	if text == "" {
		return "{}"
	}
	return fmt.Sprintf("{ %s = %s }", a.Field, quote(text))
}

// Actions are those of one scenario, on both directors, in order.
type Actions []Action

func (all Actions) where(matches func(Action) bool) Actions {
	return slices.DeleteFunc(slices.Clone(all), func(a Action) bool { return !matches(a) })
}

func (all Actions) until(end time.Duration) Actions {
	return all.where(func(a Action) bool { return a.At <= end })
}

func (all Actions) of(line string) Actions {
	return all.where(func(a Action) bool { return a.Line == line })
}

// isOnEachDirector reports whether a line also runs on a backup, and so does something for each director. The handlers of
// a VIP do that by their nature.
func (all Actions) isOnEachDirector(line string) bool {
	return slices.ContainsFunc(all, func(a Action) bool { return a.Line == line && a.By != a.Master && a.Origin != InVIPHandler })
}

// firstOfEachLine returns one action for each line.
func (all Actions) firstOfEachLine() (first Actions) {
	for _, a := range all {
		if len(first.of(a.Line)) == 0 {
			first = append(first, a)
		}
	}
	return first
}

// made counts the calls that may have done the work of a line. Another line can make up for it with the same call.
func (all Actions) made(line Actions) int {
	return len(all.where(func(a Action) bool {
		isSame := func(b Action) bool { return a.Line == b.Line || a.Content == b.Content }
		return !a.HasFailed && slices.ContainsFunc(line, isSame)
	}))
}

// done counts the calls of a line that have certainly taken effect, and that the policy cannot expect to be repeated.
func (all Actions) done(line string) int {
	return len(all.of(line).where(func(a Action) bool { return a.IsComplete && !a.HasFailed && !a.MayRepeat }))
}

// commonDestination returns the words or the path with which all destinations begin.
func (all Actions) commonDestination() string {
	common := all[0].Destination
	for _, a := range all {
		for !strings.HasPrefix(a.Destination, common) {
			common = common[:max(0, strings.LastIndexAny(common, " /"))]
		}
	}
	return common
}

// expectation returns a statement that wants as many calls like those of a line as there are, plus a difference.
func (all Actions) expectation(line Actions, difference int) string {
	first, destination := line[0], line.commonDestination()
	count := len(all.where(func(a Action) bool { return a.Name == first.Name && strings.Contains(a.Destination, destination) }))
	return fmt.Sprintf("t:expect_called(%s, %s, %d)", quote(first.Name), first.fields(destination), count+difference)
}
