package luaapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/vm"
)

// A remedy that is cancelled cannot resume the servers that it has drained. Its marks are therefore noted
// in the store while it runs, and those whose notes are left are ended: at once if an operator has cancelled it, and
// otherwise by the next version of the policy.

// repairPrefix begins the names of these notes. Like all names under remedy/, they stay on their director.
const repairPrefix = "remedy/marks/"

// A repair is one run of a remedy's function.
type repair struct{ id string }

// inRemedy is the context key of the repair that a task carries out.
type inRemedy struct{}

// repairMark is a note in the store.
type repairMark struct {
	Repair  string
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Owner   model.Owner
}

func (r repair) prefix() string { return repairPrefix + r.id + "/" }

// spawnRepair implements repair(AT, NAME, f, ...), which is spawn for a function whose drains belong to the remedy.
// It also returns a function that reports whether an operator has cancelled the task.
func (rt *runtime) spawnRepair(L *lua.LState) int {
	r := repair{id: rand.Text()}
	listedAs := work.At(model.WorkRemedy, argPosition(L, 1), L.CheckString(2))
	L.Remove(1)
	L.Remove(1)
	var wasCancelled atomic.Bool
	rt.tasks.SpawnIn(context.WithValue(context.Background(), inRemedy{}, r), L, &listedAs, func(err error) {
		if rt.Handle.Over() || errors.Is(err, vm.ErrClosed) {
			return
		}
		if errors.As(err, new(work.Cancelled)) {
			wasCancelled.Store(true)
			rt.repairs.Delete(r)
			rt.endRepairs(context.Background())
			return
		}
		values := rt.Store.Values(rt.Name)
		for _, name := range values.Names(r.prefix()) {
			values.Delete(name)
		}
		rt.repairs.Delete(r)
	})
	L.Push(L.NewFunction(func(L *lua.LState) int {
		L.Push(lua.LBool(wasCancelled.Load()))
		return 1
	}))
	return 2
}

// noteMark must be called before the mark is set, so that both reach the disk together. A mark that the
// owner already has is not this run's to end.
func (r repair) noteMark(rs *realServer, owner model.Owner) error {
	rt := rs.rt
	v, err := rt.Handle.View(rs.service)
	if err != nil {
		return err
	}
	if sv := v.Server(rs.dest.Addr); sv == nil || slices.Contains(sv.Owners(), owner) {
		return nil
	}
	note := repairMark{Repair: r.id, Service: rs.service, Server: rs.dest.Addr, Owner: owner}
	text, err := json.Marshal(note)
	if err != nil {
		return err
	}
	rt.repairs.Store(r, true)
	name := fmt.Sprintf("%s%v %v %s", r.prefix(), note.Service, note.Server, owner)
	return rt.Store.Values(rt.Name).Set(name, text, time.Time{})
}

// mustEndRepairs reports whether an event activates a policy that has inherited notes.
func (rt *runtime) mustEndRepairs(kind engine.EventKind) bool {
	isActivation := kind == engine.EventStart || kind == engine.EventReload
	return isActivation && len(rt.Store.Values(rt.Name).Names(repairPrefix)) > 0
}

// endRepairs ends the marks of the repairs that were cut off.
func (rt *runtime) endRepairs(ctx context.Context) {
	values := rt.Store.Values(rt.Name)
	for _, name := range values.Names(repairPrefix) {
		var note repairMark
		text, _ := values.Get(name)
		if json.Unmarshal(text, &note) != nil {
			continue
		}
		if _, isRunning := rt.repairs.Load(repair{id: note.Repair}); isRunning {
			continue
		}
		err := rt.Handle.Mark(ctx, note.Service, note.Server, engine.Mark{Owner: note.Owner})
		if rt.Handle.Over() {
			return
		}
		if err == nil { // otherwise the server is gone, and its marks with it
			rt.Log().Info("remedy: released a server after an interrupted run", "service", note.Service, "server", note.Server)
		}
		values.Delete(name)
	}
}
