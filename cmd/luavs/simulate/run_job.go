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
	request := request.Job{Name: object.ArgText(L, 2, what), Policy: t.policy, By: operator}
	f := args.Optional(L, 3, what)
	waits := f.Bool("wait", true)
	f.Raise()
	return t.command(L, what, func(p *process) error {
		t.add("test: job %s runs%s", request.Name, t.where())
		ended := make(chan error, 1)
		p.tasks.Go(func() {
			_, err := p.Engine.RunJob(p.ctx, request)
			ended <- err
		})
		pass(0)
		if !waits && len(ended) == 0 {
			return nil
		}
		return <-ended
	})
}
