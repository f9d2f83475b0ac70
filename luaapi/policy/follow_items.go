package policy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/internal/undo"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// declareItems calls the function each of every data.follow for the items of its document. It runs after the whole
// file, so that an item cannot take the address of a virtual server that the file itself declares.
//
// An invalid item is rolled back and becomes a problem of its follower. An error is returned only if the VM can run no
// more code, which fails the load.
func (ld *loader) declareItems(ctx context.Context) error {
	// A file with errors of its own is rejected anyway, so its items need not be declared.
	if len(ld.mistakes.List) > 0 {
		return nil
	}
	ld.declaringItems = true
	for _, fl := range ld.followers {
		if fl.each == nil || fl.value.JSON == nil {
			continue
		}
		start := ld.checkpoint()
		declarer := &itemDeclarer{ctx: ctx, ld: ld, follower: fl, start: start}
		outcome := fl.value.Apply(declarer, fl.maxRemove)
		if declarer.fatal != nil {
			return declarer.fatal
		}
		// An unchanged item that is in use has become invalid. The new version of the file is then at fault, and is
		// rejected so that the virtual servers of that item stay.
		if outcome.Broken != nil {
			ld.reporter.errorf(fl.at, "%v: %v", fl, outcome.Broken)
		}

		fl.value.Items = outcome.Items
		fl.problems = outcome.Problems
		// The function is not called again, so its memory can be released.
		fl.each = nil
	}
	return nil
}

// An itemDeclarer calls the function each of one data.follow. It guarantees that either all declarations of an item
// take effect, or none.
type itemDeclarer struct {
	ctx      context.Context
	ld       *loader
	follower *follower

	// start is the state of the load before the first item.
	start undo.Checkpoint

	// fatal is the error after which the VM can run no more code. It is nil until then.
	fatal error
}

// Declare implements [follow.Declarer]. It returns the keys of the virtual servers that the item has declared, or rolls
// the item back and returns its first error.
func (d *itemDeclarer) Declare(name string, item json.RawMessage) ([]string, error) {
	if d.fatal != nil {
		return nil, d.fatal
	}
	ld := d.ld
	before := ld.draft
	checkpoint := ld.checkpoint()
	if err := d.call(name, item); err != nil {
		ld.reporter.reportRunError(err)
	}

	// The lists of the draft only grow, so everything beyond their former lengths comes from this item.
	reportMissingUses(ld.reporter, ld.serviceCalls[len(before.serviceCalls):])
	reportMissingUses(ld.reporter, ld.expectedUses[len(before.expectedUses):])
	ld.servers.reportUnattached(ld.servers.created[len(before.servers.created):])
	var services []string
	for _, declared := range ld.services[len(before.services):] {
		d.validateNetwork(declared)
		services = append(services, declared.service.Spec.ServiceKey.String())
	}

	mistakes := ld.mistakes.List[len(before.mistakes.List):]
	if len(mistakes) > 0 {
		message := textfmt.OneLine(mistakes[0].String())
		ld.undo().RollBack(checkpoint)
		return nil, errors.New(host.Clip(message))
	}
	return services, nil
}

// Reset implements [follow.Declarer]. It rolls back all items of the follower.
func (d *itemDeclarer) Reset() { d.ld.undo().RollBack(d.start) }

// call runs the function each for one item. Every call is a separate task with its own CPU budget, so that a slow item
// does not fail the others.
func (d *itemDeclarer) call(name string, item json.RawMessage) error {
	err := d.ld.rt.VM.Do(d.ctx, func(L *lua.LState) error {
		value, err := stdlib.DecodeJSON(L, item)
		if err != nil {
			return fmt.Errorf("%v: %w", d.follower, err)
		}
		_, err = vm.Call(L, d.follower.each, value, lua.LString(name))
		return err
	})
	isFatal := errors.Is(err, vm.ErrCanceled) || errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrMemory)
	if isFatal {
		d.fatal = err
	}
	return err
}

// validateNetwork reports a virtual server whose address is outside the networks that the follower allows.
func (d *itemDeclarer) validateNetwork(declared *declaredService) {
	key := declared.service.Spec.ServiceKey
	for _, network := range d.follower.networks {
		if network.Contains(key.Addr.Addr()) {
			return
		}
	}
	d.ld.reporter.errorf(declared.at, "virtual server %v is outside the networks %v", key, d.follower.networks)
}
