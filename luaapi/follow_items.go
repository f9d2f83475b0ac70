package luaapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/stdlib"
	"luavs/luaapi/vm"
)

// declareItems calls the function each of every data.follow. It runs after the file, so that the data cannot take a
// virtual server that the file declares. The error is one that ends the load; that of an item does not.
func (ld *loader) declareItems(ctx context.Context) error {
	if len(ld.mistakes.List) > 0 {
		return nil
	}
	ld.inItems = true
	for _, fl := range ld.followers {
		if fl.each == nil || fl.value.JSON == nil {
			continue
		}
		d := &itemDeclarer{ctx: ctx, ld: ld, follower: fl, start: ld.checkpoint()}
		outcome := fl.value.Apply(d, fl.maxRemove)
		if d.fatal != nil {
			return d.fatal
		}
		if outcome.Broken != nil {
			ld.note(fl.at, nil, "%v: %v", fl, outcome.Broken)
		}
		fl.value.Items, fl.problems, fl.each = outcome.Items, outcome.Problems, nil
	}
	return nil
}

// An itemDeclarer runs the function each, so that an item declares all or nothing.
type itemDeclarer struct {
	ctx      context.Context
	ld       *loader
	follower *follower
	start    undo.Checkpoint
	fatal    error // set once the VM runs no more code
}

// Declare implements [follow.Declarer].
func (d *itemDeclarer) Declare(name string, item json.RawMessage) (services []string, err error) {
	if d.fatal != nil {
		return nil, d.fatal
	}
	before, checkpoint := d.ld.draft, d.ld.checkpoint()
	if err := d.call(name, item); err != nil {
		d.ld.noteError(err)
	}
	d.ld.noteTablelessServices(d.ld.unfinished[len(before.unfinished):])
	d.ld.noteStray(d.ld.mustUse[len(before.mustUse):], d.ld.servers[len(before.servers):])
	for _, declared := range d.ld.services[len(before.services):] {
		d.checkNetwork(declared)
		services = append(services, declared.service.Spec.ServiceKey.String())
	}
	if mistakes := d.ld.mistakes.List[len(before.mistakes.List):]; len(mistakes) > 0 {
		err = errors.New(host.Clip(checks.OneLine(mistakes[0].String())))
		d.ld.undo().RollBack(checkpoint)
		return nil, err
	}
	return services, nil
}

// Reset implements [follow.Declarer].
func (d *itemDeclarer) Reset() { d.ld.undo().RollBack(d.start) }

// call runs each as a task of its own, so that an item can exhaust only its own CPU budget.
func (d *itemDeclarer) call(name string, item json.RawMessage) error {
	err := d.ld.rt.VM.Do(d.ctx, func(L *lua.LState) error {
		value, err := stdlib.DecodeJSON(L, item)
		if err != nil {
			return fmt.Errorf("%v: %w", d.follower, err)
		}
		_, err = vm.Call(L, d.follower.each, value, lua.LString(name))
		return err
	})
	if errors.Is(err, vm.ErrCanceled) || errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrMemory) {
		d.fatal = err
	}
	return err
}

func (d *itemDeclarer) checkNetwork(declared *declaredService) {
	key, networks := declared.service.Spec.ServiceKey, d.follower.networks
	if !slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(key.Addr.Addr()) }) {
		d.ld.note(declared.at, nil, "virtual server %v is outside the networks %v", key, networks)
	}
}
