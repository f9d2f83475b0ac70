package simulate

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/control/request"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// runJob implements t:run(NAME [, { wait = false }]). An error of the job fails the test as any other of the policy.
func runJob(L *lua.LState, t *test) int {
	const what = "t:run"
	request := request.Job{Name: object.ArgText(L, 2, what), Policy: t.policy, By: "the test"}
	f := args.Optional(L, 3, what)
	waits := f.Bool("wait", true)
	f.Raise()
	return t.command(L, what, func() error {
		t.add("test: job %s runs", request.Name)
		running, ctx, ended := t.engine, t.ctx, make(chan error, 1)
		t.tasks.Go(func() {
			_, err := running.RunJob(ctx, request)
			ended <- err
		})
		pass(0)
		if !waits && len(ended) == 0 {
			return nil
		}
		return <-ended
	})
}
