// Package console runs the code of luavs eval in a policy.
//
// The code is a task like any other, with the policy's permissions and limits. Its new variables last as long as this
// version of the policy, whose own code cannot see them.
//
// A slow reader of its output never delays the policy.
package console

import (
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// chunkName stands for the code in messages.
const chunkName = "eval"

// Names are what the code sees beside the policy's globals.
type Names struct {
	Services    *lua.LTable           // the variable services
	Reserved    map[string]lua.LValue // globals that it must not assign to
	Replaceable map[string]lua.LValue // the built-in values of the globals to which the policy may assign
}

// A Console implements [model.Console]. The VM lock guards it.
type Console struct {
	env     *callback.Env
	prepare func(*lua.LState) Names

	names     Names
	variables *lua.LTable // the globals of the code; nil until the first use
}

// New returns a console. It calls prepare before its first use, so that it costs other policies nothing.
func New(env *callback.Env, prepare func(*lua.LState) Names) *Console {
	return &Console{env: env, prepare: prepare}
}

// Env returns the environment of the console's policy. Package policytest reaches the policy's VM through it.
func (c *Console) Env() *callback.Env { return c.env }

// Eval implements [model.Console].
func (c *Console) Eval(ctx context.Context, code, by string, print func(line string)) (values []any, err error) {
	chunk, err := parse(code)
	if err != nil {
		return nil, err
	}
	out := newOutput()
	ctx = misuse.WithPrint(vm.WithPrint(ctx, out.add), out.add)
	ctx = work.WithMandate(ctx, work.ForAllServers())
	ctx, item := c.env.Work.Start(ctx, model.Work{Kind: model.WorkEval, Name: chunkName, About: "by " + by})
	defer item.End()
	go func() {
		defer out.close()
		err = c.do(ctx, func(L *lua.LState) {
			L.Push(stdlib.Instantiate(L, chunk, c.variables))
			L.Call(0, lua.MultRet)
			values = export(L)
		})
	}()
	out.forward(print)
	if err != nil {
		return nil, explain(err)
	}
	return values, nil
}

// parse compiles an expression, or else statements.
func parse(code string) (*compile.Chunk, error) {
	if chunk, err := compile.ParseFunction(chunkName, []byte("return "+code)); err == nil {
		return chunk, nil
	}
	return compile.ParseFunction(chunkName, []byte(" "+code)) // a first line that begins with # would be skipped
}

func explain(err error) error {
	if byOperator, ok := errors.AsType[work.Cancelled](err); ok {
		return byOperator
	}
	if errors.Is(err, vm.ErrClosed) {
		return fmt.Errorf("cancelled: %w", model.ErrJobInterrupted)
	}
	return callback.WithCallPath(err)
}

// do runs f as a task. It may raise Lua errors.
func (c *Console) do(ctx context.Context, f func(*lua.LState)) error {
	return c.env.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, L.NewFunction(func(L *lua.LState) int {
			if c.variables == nil {
				c.open(L)
			}
			f(L)
			return 0
		}))
		return err
	})
}

func (c *Console) open(L *lua.LState) {
	c.names = c.prepare(L)
	meta := L.NewTable()
	meta.RawSetString("__index", L.G.Global)
	meta.RawSetString("__newindex", L.NewFunction(c.assign))
	c.variables = L.NewTable()
	c.variables.RawSetString("services", c.names.Services)
	c.variables.Metatable = meta
	c.env.VM.Hold(c, c.variables)
}

// assign changes a global of the policy, or else creates a variable of the console. It never takes a built-in
// function or module away from the policy.
func (c *Console) assign(L *lua.LState) int {
	name, value := L.Get(2), L.Get(3)
	_, isReserved := c.names.Reserved[name.String()]
	isBuiltIn := L.G.Global.RawGet(name) == c.names.Replaceable[name.String()]
	switch {
	case isReserved:
		L.RaiseError("%q is a built-in name: choose another", name.String())
	case c.env.VM.Declared(name) && !isBuiltIn:
		L.G.Global.RawSet(name, value)
	default:
		c.variables.RawSet(name, value)
	}
	return 0
}
