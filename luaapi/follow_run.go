package luaapi

import (
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/feed"
	"luavs/luaapi/internal/follow"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/stdlib"
	"luavs/luaapi/vm"
)

// firstValueWithin is how long a policy may be without any value before that is a problem.
const firstValueWithin = 10 * time.Second

// run passes on the values that arrive while the policy is active.
func (fl *follower) run(ctx context.Context) {
	for _, problem := range fl.problems {
		fl.rt.Log().Warn("followed data is applied only in part", "in", fl.String(), "problem", problem)
	}
	if fl.rt.following.Receive == nil || fl.rt.World != nil {
		return
	}
	overdue := time.AfterFunc(firstValueWithin, func() {
		if fl.value.JSON == nil {
			fl.rt.LogResult(fl.String, fmt.Errorf("no value within %v", firstValueWithin))
		}
	})
	defer overdue.Stop()
	watch := fl.callWatch
	if fl.watch == nil {
		watch = fl.poll
	}
	feed.Run(ctx, watch, func(text []byte, err error) {
		overdue.Stop()
		if err == nil {
			err = fl.receive(text)
		}
		if ctx.Err() == nil {
			fl.rt.LogResult(fl.String, err)
		}
	})
}

// SimulateValue passes a JSON document to a data.follow, whose URL or function is not used in a simulated world. It
// reports whether the policy has one of that name.
func (p *Policy) SimulateValue(name string, text []byte) bool {
	for _, fl := range p.followers {
		if fl.name == name {
			fl.rt.LogResult(fl.String, fl.receive(text))
			return true
		}
	}
	return false
}

func (fl *follower) receive(text []byte) error {
	value, err := follow.Accept(text, fl.allowEmpty)
	if err == nil && !fl.rt.Handle.Over() {
		fl.rt.following.Receive(fl.name, value)
	}
	return err
}

// poll downloads the value at intervals. These continue across reloads, or else a document that differs each time
// would cause one reload after another.
func (fl *follower) poll(ctx context.Context, publish func([]byte, error)) error {
	for last := fl.value.Received; ; last = time.Now() {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Until(last.Add(fl.every))):
		}
		text, err := fl.download(ctx)
		if err != nil {
			return err
		}
		publish(text, nil)
	}
}

// callWatch runs the function watch.
func (fl *follower) callWatch(ctx context.Context, publish func([]byte, error)) error {
	return fl.rt.CallWatch(ctx, fl.watch, func(L *lua.LState) int {
		text, err := encodePublished(L)
		vm.Wait(L, func(context.Context) { publish(text, err) })
		return 0
	})
}

// encodePublished reads the arguments of publish: a value, or nil and a reason.
func encodePublished(L *lua.LState) ([]byte, error) {
	if problem := script.FailureOf(L.Get(1), L.Get(2)); problem != nil {
		return nil, problem
	}
	text, err := stdlib.EncodeJSON(L, L.Get(1))
	vm.Work(L, len(text))
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	return []byte(text), nil
}
