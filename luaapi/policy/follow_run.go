package policy

import (
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model/problem"
	"luavs/internal/feed"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy/follow"
)

// firstValueTimeout is how long data.follow may wait for its very first document before that is reported as a problem.
const firstValueTimeout = 10 * time.Second

// run fetches new documents until ctx is cancelled, and passes them to [Following.Receive].
func (fl *follower) run(ctx context.Context) {
	for _, problem := range fl.problems {
		fl.rt.Log().Warn("followed data is applied only in part", "in", fl.String(), "problem", problem)
	}
	// In a policy test, documents come from [Policy.SimulateValue] instead.
	isTest := fl.rt.Mocks != nil && fl.rt.Mocks.SuppliesDocuments
	if isTest || fl.rt.following.Receive == nil {
		return
	}

	overdue := time.AfterFunc(firstValueTimeout, func() {
		if fl.value.JSON == nil {
			fl.logResult(fmt.Errorf("no value within %v", firstValueTimeout))
		}
	})
	defer overdue.Stop()

	fetch := fl.callWatch
	if fl.watch == nil {
		fetch = fl.poll
	}
	feed.Run(ctx, fetch, func(text []byte, err error) {
		overdue.Stop()
		if err == nil {
			err = fl.receive(text)
		}
		if ctx.Err() == nil {
			fl.logResult(err)
		}
	})
}

// logResult records the outcome of fetching a document. After an error the policy keeps its last document, which the
// status reports as stale until a new one arrives.
func (fl *follower) logResult(err error) { fl.rt.LogResultAs(problem.DataStale, fl.String, err) }

// SimulateValue delivers a JSON document to the data.follow with the given name, as if its URL or its function watch
// had produced it. It is for policy tests, and reports whether the policy has such a data.follow.
func (p *Policy) SimulateValue(name string, text []byte) bool {
	for _, fl := range p.followers {
		if fl.name == name {
			err := fl.receive(text)
			fl.logResult(err)
			return true
		}
	}
	return false
}

// receive validates a document and passes it on, unless a reload has already replaced the policy.
func (fl *follower) receive(text []byte) error {
	value, err := follow.Accept(text, fl.allowEmpty)
	if err != nil {
		return err
	}
	if fl.rt.isCurrent() {
		fl.rt.following.Receive(fl.name, value)
	}
	return nil
}

// poll downloads the document at the follower's interval, until a download fails or ctx is cancelled. The first
// interval begins when the current document was received, not when the policy was loaded. Otherwise a document that
// differs in every response would cause an endless series of immediate reloads.
func (fl *follower) poll(ctx context.Context, publish func([]byte, error)) error {
	last := fl.value.Received
	for {
		due := last.Add(fl.every)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Until(due)):
		}

		text, err := fl.download(ctx)
		if err != nil {
			return err
		}
		publish(text, nil)
		last = time.Now()
	}
}

// callWatch runs the policy's function watch, which receives a Lua function to publish documents with.
func (fl *follower) callWatch(ctx context.Context, publish func([]byte, error)) error {
	return fl.rt.CallWatch(ctx, fl.watch, func(L *lua.LState) int {
		text, err := encodePublished(L)
		vm.Wait(L, func(context.Context) { publish(text, err) })
		return 0
	})
}

// encodePublished converts the arguments of the Lua function publish: a value to JSON, or nil and a reason to an error.
func encodePublished(L *lua.LState) ([]byte, error) {
	value, reason := L.Get(1), L.Get(2)
	if err := callback.FailureOf(value, reason); err != nil {
		return nil, err
	}
	text, err := stdlib.EncodeJSON(L, value)
	// Encoding counts against the CPU budget of the task even if it fails.
	vm.Work(L, len(text))
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	return []byte(text), nil
}
