package work

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/model"
	"luavs/luaapi/lua/vm"
)

// An owner has the work of all versions of a policy that are alive.
type owner struct {
	// mu also guards each version and each item.
	mu sync.Mutex

	// versions ends with the active version. An earlier one stays until its last function has returned.
	versions []*Registry

	// lanes has an entry, which may be empty, for each lane that is handling an event.
	lanes map[Lane]*queue

	// calledAt and handledAt have, by the name of a VIP, the times at which one of its handlers last began and returned.
	calledAt  map[string]time.Time
	handledAt map[string]time.Time

	// roles has the present role of this director for each VIP.
	roles map[string]role

	count  uint64 // of all listed items so far
	writes writes
}

func (o *owner) active() *Registry { return o.versions[len(o.versions)-1] }

// find returns the items of all versions that match, the oldest first.
func (o *owner) find(matches func(*Item) bool) (found []*Item) {
	for _, version := range o.versions {
		for item := range version.items {
			if matches(item) {
				found = append(found, item)
			}
		}
	}
	slices.SortFunc(found, func(a, b *Item) int { return cmp.Compare(a.number, b.number) })
	return found
}

func (o *owner) named(name string) []*Item {
	return o.find(func(i *Item) bool { return i.isListed() && i.work.Name == name })
}

// A Registry is where one version of a policy registers its work. It implements [model.LastingWork]. The zero Registry
// is empty. Its exported fields are set while the policy loads.
type Registry struct {
	// Grace is the option reload_grace, or nil if the policy does not set it.
	Grace    *time.Duration
	Handlers Handlers

	// Wrote is called for the active version, in a goroutine of its own, with the writes of any version. It may be nil.
	Wrote func(Writes)

	// owner changes only in [Registry.Replace], before this version runs any code.
	owner      atomic.Pointer[owner]
	supervisor model.WorkSupervisor // nil until the version is active
	items      map[*Item]bool
	schedules  map[*schedule]bool
	retirement
}

// lock locks the owner and returns it.
func (r *Registry) lock() *owner {
	if r.owner.Load() == nil {
		r.owner.CompareAndSwap(nil, &owner{
			versions: []*Registry{r}, lanes: map[Lane]*queue{}, calledAt: map[string]time.Time{}, handledAt: map[string]time.Time{},
		})
	}
	o := r.owner.Load()
	o.mu.Lock()
	return o
}

func (o *owner) unlock() { o.mu.Unlock() }

// Supervise implements [model.LastingWork].
func (r *Registry) Supervise(s model.WorkSupervisor) {
	defer r.lock().unlock()
	r.supervisor = s
}

// An Item is a function in a [Registry].
type Item struct {
	registry *Registry
	work     model.Work
	number   uint64
	name     string     // without the number
	run      *Run       // nil if it is not part of a run
	oneOff   *OneOff    // nil unless it goes back to such a call
	caller   Caller     // zero unless it goes back to an event handler
	outcome  *model.Run // nil unless it has started as part of a run

	trail trail // unused in all but the first function of a run

	// event is set for an event that waits in its lane, and for the reservation that lasts while it is handled.
	event model.EventKind

	cancel context.CancelCauseFunc // nil for pending work and for a reservation
	drop   func()                  // only for pending work
	ended  chan struct{}

	// isInterrupted is true if a reload or a stop has cancelled the function, which may still be returning.
	isInterrupted bool
}

// Unlisted describes work of LuaVS itself, which operators do not see.
func Unlisted() model.Work { return model.Work{} }

func (i *Item) isListed() bool { return i.number > 0 && !i.isInterrupted }

// Cancelled is the cause with which an operator ends work.
type Cancelled struct{ By string }

func (c Cancelled) Error() string { return "cancelled by " + cmp.Or(c.By, "an operator") }

// At describes work that is named after a line of the policy. The registry adds a number to the name.
func At(kind model.WorkKind, line fmt.Stringer, about string) model.Work {
	return model.Work{Kind: kind, Name: filepath.Base(line.String()), About: about}
}

// Start registers work that starts now, until [Item.End]. It belongs to the run of ctx, if there is one. Its tasks
// must use the returned context, which is already cancelled if this version may not start such work any more.
func (r *Registry) Start(ctx context.Context, w model.Work) (context.Context, *Item) {
	defer r.lock().unlock()
	return r.start(ctx, w)
}

func (r *Registry) start(ctx context.Context, w model.Work) (context.Context, *Item) {
	ctx, cancel := context.WithCancelCause(ctx)
	item := &Item{work: w, run: runOf(ctx), oneOff: oneOffOf(ctx), caller: CallerOf(ctx), cancel: cancel}
	if item.run != nil {
		item.outcome = item.run.outcomeOf(w)
		ctx = item.outcome.Attach(ctx)
	}
	r.add(item)
	if !item.isListed() {
		return ctx, item
	}
	ctx = context.WithValue(ctx, itemKey{}, item)
	return vm.WithWaitWatcher(ctx, item), item
}

// Expect lists work that has not started, until [Item.End]. An operator's call of drop must prevent the start.
func (r *Registry) Expect(from Parent, w model.Work, drop func()) *Item {
	defer r.lock().unlock()
	w.Pending = true
	return r.add(&Item{work: w, run: from.run, oneOff: from.oneOff, caller: from.caller, drop: drop})
}

func (r *Registry) add(i *Item) *Item {
	i.registry = r
	i.name = i.work.Name
	i.ended = make(chan struct{})
	i.work.Since = time.Now()
	if i.run != nil {
		i.work.Origin = i.run.Origin
		i.run.functions++
	}
	if i.work.Kind != "" {
		r.owner.Load().assignNumber(i)
	}
	if r.items == nil {
		r.items = map[*Item]bool{}
	}
	r.items[i] = true

	cannotFinish := func() bool { return i.run == nil || r.lacksGrace(i) }
	isOutdated := r.isReplaced && cannotFinish()
	if r.isClosed || isOutdated {
		i.interrupt(reloaded)
	}
	return i
}

// assignNumber makes the name of an item unique. Runs of one job never overlap, so a job needs the number only if
// another job had its name in an old version.
func (o *owner) assignNumber(i *Item) {
	isTaken := i.work.Kind == model.WorkJob && len(o.versions) > 1 && len(o.named(i.name)) > 0
	o.count++
	i.number = o.count
	if i.work.Kind != model.WorkJob || isTaken {
		i.work.Name = fmt.Sprintf("%s#%d", i.name, i.number)
	}
}

// End removes the item, and returns it as it was. It does nothing for nil.
func (i *Item) End() model.Work {
	if i == nil {
		return model.Work{}
	}
	defer i.registry.lock().unlock()
	i.remove()
	i.registry.cancelWithoutGrace()
	i.registry.closeIfFinished()
	return i.work
}

func (i *Item) remove() {
	if !i.registry.items[i] {
		return
	}
	if i.cancel != nil {
		i.cancel(nil)
	}
	delete(i.registry.items, i)
	i.leaveRun()
	i.reportWrites()
	close(i.ended)
}

// Ended returns a channel that is closed when the item has ended. Pending work also ends if it is interrupted.
func (i *Item) Ended() <-chan struct{} { return i.ended }

// awaitAll waits until some items have ended.
func awaitAll(ctx context.Context, items []*Item) error {
	for _, item := range items {
		select {
		case <-item.ended:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Waits implements [vm.WaitWatcher].
func (i *Item) Waits(file string, line int) {
	if line > 0 {
		i.setWait(fmt.Sprintf("%s:%d", filepath.Base(file), line), time.Now())
	}
}

// Continues implements [vm.WaitWatcher].
func (i *Item) Continues() { i.setWait("", time.Time{}) }

func (i *Item) setWait(at string, since time.Time) {
	defer i.registry.lock().unlock()
	i.work.WaitsAt, i.work.WaitingSince = at, since
}

// List implements [model.WorkList].
func (r *Registry) List() []model.Work {
	o := r.lock()
	defer o.unlock()
	if r.isClosed {
		return slices.Clone(r.lost)
	}
	return describe(o.find((*Item).isListed))
}

// describe returns the listed work among some items: that which is running, and then that which is pending.
func describe(items []*Item) []model.Work {
	var running, pending []model.Work
	for _, i := range items {
		if !i.isListed() {
			continue
		}
		w := i.work
		if i.registry.isReplaced {
			w.FinishBy = i.registry.finishBy
			w.DelaysReloadUntil = time.Time{}
		}
		if w.Pending {
			pending = append(pending, w)
		} else {
			running = append(running, w)
		}
	}
	return append(running, pending...)
}

// Cancel implements [model.WorkList].
func (r *Registry) Cancel(name, by string) error {
	o := r.lock()
	found := o.named(name)
	o.unlock()
	if len(found) == 0 {
		return model.ErrWorkEnded
	}
	item, cause := found[0], Cancelled{By: by}
	item.abort(cause.Error())
	if item.drop != nil {
		item.drop()
	} else {
		item.cancel(cause)
	}
	return nil
}
