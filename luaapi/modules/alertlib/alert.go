package alertlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
)

// An alert fires once its function has returned true for long enough. An error leaves it as it was.

// tickInterval is how often an alert looks who is in charge, and whether its function is due.
const tickInterval = time.Second

// sharingDelay is how long a result may take to reach the other directors.
const sharingDelay = 5 * time.Second

// An alert is one declaration in one version of a policy.
type alert struct {
	env      *callback.Env
	election string

	name     string
	at       host.Position
	function *lua.LFunction
	severity problem.Severity

	// These are the Lua fields every and after.
	interval, wait time.Duration

	// mu guards the fields below. It is never held while the function runs.
	mu       sync.Mutex
	progress progress
	records  records

	// isRetired is true once the next version of the policy has taken over the progress.
	isRetired bool
}

func (a *alert) String() string { return fmt.Sprintf("alert %q", a.name) }

// current returns the status, and when the function has last run.
func (a *alert) current() (s status, lastRun time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.progress.role == follower {
		// The director in charge runs it at multiples of the interval.
		return a.progress.status, time.Now().Add(-sharingDelay).Truncate(a.interval)
	}
	return a.progress.status, a.progress.lastRun
}

func (a *alert) restore() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.records = recordsOf(a.env.Store.Values(a.env.Name), a.name)
	a.progress.adopt(a.records.local.load().unlessStale(a.wait, time.Now()))
}

func (a *alert) retire() progress {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.isRetired = true
	return a.progress
}

func (a *alert) resume(p progress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.progress = p
}

// tick catches up with the other directors, and runs the function if it is due.
func (a *alert) tick(ctx context.Context) {
	began := time.Now()
	before, isCurrent := a.update(ctx, func(*progress) {})
	if !isCurrent {
		return
	}
	if !before.decides(began) {
		// The function no longer runs here, so nothing else would clear its last error.
		a.env.LogResult(a.String, nil)
	}
	if !before.isDue(a.interval, began) {
		return
	}

	found, err := a.evaluate(ctx, before.status.IsFiring)
	if ctx.Err() != nil {
		// The next version of the policy repeats the run.
		return
	}
	a.env.LogResult(a.String, err)
	a.update(ctx, func(p *progress) {
		if p.role == before.role {
			p.lastRun = began
			p.hasIgnoredFalse = false
			a.apply(p, found, began)
		}
	})
}

// apply moves the alert on by a result of its function.
func (a *alert) apply(p *progress, found result, now time.Time) {
	switch found.condition {
	case holds:
		id := a.env.PolicyName() + "/" + a.name
		// Ticks are a little late by varying amounts, which must not make the wait a whole interval longer.
		p.confirm(id, found.text, a.wait, now.Truncate(tickInterval))
	case doesNotHold:
		p.refute(now)
	}
}

// update brings the role and the status up to date, makes a change, and saves and returns the outcome. It does
// nothing once the policy has been replaced or stopped.
func (a *alert) update(ctx context.Context, change func(*progress)) (outcome progress, isCurrent bool) {
	inCharge := a.env.Elections().QueryMaster(ctx, a.election)
	isShared := inCharge.Basis != leadership.Alone && a.env.Candidate.Group.IsDeclared()

	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isRetired || ctx.Err() != nil {
		return progress{}, false
	}
	a.follow(roleByLocation[inCharge.Location], isShared, time.Now())
	change(&a.progress)
	err := a.save(isShared)
	a.env.LogResult(func() string { return "saving " + a.String() }, err)
	return a.progress, true
}

// follow takes on a role, and the status that the director in charge has saved. The caller holds mu.
func (a *alert) follow(r role, isShared bool, now time.Time) {
	p := &a.progress
	if r == follower && !isShared && p.status.IsFiring {
		// No other director knows of the page, so this one remains responsible for resolving it.
		r = leader
	}
	staysLeader := r == leader && p.role == leader
	p.assume(r, now)

	switch {
	case isShared && !p.isAuthority(now):
		shared := a.records.shared.load().unlessStale(a.wait, now)
		isWithdrawn := !shared.isActive() && a.records.withdrawal.isRecent()
		if isWithdrawn && staysLeader {
			// A backup cannot end the alert. An earlier withdrawal counts, because it may be the former leader's.
			return
		}
		p.adopt(shared)
	case r == follower:
		p.status = status{}
	}
}

// save writes the status. The authority thereby also repairs what a director that was cut off has written meanwhile. The
// caller holds mu.
func (a *alert) save(isShared bool) error {
	p := &a.progress
	if !p.decides(time.Now()) && isShared {
		return a.records.local.save(status{})
	}
	err := a.records.local.save(p.status)
	if isShared {
		err = errors.Join(err, a.records.shared.save(p.status))
	}
	return err
}

// minTimeout is how long a function may run, unless its interval is longer. Without a limit, one that hangs would
// disable its alert unnoticed.
const minTimeout = time.Minute

// defaultText is the text of an alert whose function returns none.
const defaultText = "its function returns true"

// A condition is what a run of the function has found.
type condition uint8

const (
	unknown condition = iota
	holds
	doesNotHold
)

type result struct {
	condition condition
	text      string
}

// evaluate runs the function once. After an error, the condition is unknown.
func (a *alert) evaluate(ctx context.Context, isFiring bool) (result, error) {
	timeout := max(minTimeout, a.interval)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var found result
	arguments := func(*lua.LState) []lua.LValue { return []lua.LValue{lua.LBool(isFiring)} }
	err := a.env.Call(ctx, a.function, arguments, func(_ *lua.LState, values []lua.LValue) (err error) {
		found, err = readResult(values)
		return err
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return result{}, fmt.Errorf("its function did not return within %v", timeout)
	}
	return found, err
}

func readResult(values []lua.LValue) (result, error) {
	values = append(values, lua.LNil, lua.LNil)
	text := textfmt.OneLine(lua.LVAsString(values[1]))
	switch values[0] {
	case lua.LTrue:
		return result{condition: holds, text: cmp.Or(text, defaultText)}, nil
	case lua.LFalse:
		return result{condition: doesNotHold}, nil
	}
	got := args.Show(values[0])
	if text != "" {
		got += " (" + text + ")"
	}
	return result{}, fmt.Errorf("want true or false, got %s; the alert stays as it was", got)
}
