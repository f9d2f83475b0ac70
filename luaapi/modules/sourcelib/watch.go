package sourcelib

import (
	"context"
	"fmt"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/feed"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/lua/vm"
)

// minResolveInterval is the shortest time after which the host names of an unchanged list are resolved again.
const minResolveInterval = time.Second

// A scriptWatcher runs the watch function of a source.lua. It implements [model.Watcher].
type scriptWatcher struct {
	env   *callback.Env
	f     *lua.LFunction
	names discovery.Names
}

// A publishedList is what one call of publish passed.
type publishedList struct {
	entries    discovery.Entries
	allowEmpty bool
	partial    bool
	warning    string
}

// List returns the first list.
func (w *scriptWatcher) List(ctx context.Context) (model.Listing, error) {
	return feed.First(ctx, w.Watch)
}

// Watch runs the function once. Host names are resolved alongside it, so that a name server never delays it.
func (w *scriptWatcher) Watch(ctx context.Context, publish func(model.Listing, error)) error {
	var lists feed.Latest[publishedList]
	var resolver sync.WaitGroup
	running, ended := context.WithCancel(ctx)
	resolver.Go(func() { resolveLists(ctx, running, &lists, publish) })
	defer resolver.Wait()
	defer ended()
	return w.env.CallWatch(ctx, w.f, w.luaPublish(lists.Publish))
}

// luaPublish returns the function publish(LIST [, OPTIONS]) or publish(nil, REASON) for one run of the watch function.
func (w *scriptWatcher) luaPublish(publish func(publishedList, error)) lua.LGFunction {
	cache := entryCache{}
	return func(L *lua.LState) int {
		if problem := callback.FailureOf(L.Get(1), L.Get(2)); problem != nil {
			publish(publishedList{}, problem)
			return 0
		}
		if L.Get(1).Type() != lua.LTTable {
			L.RaiseError(`publish: want a list of servers such as { "192.168.0.1:80" }, or nil and a reason, got %s`, args.Show(L.Get(1)))
		}
		f := args.Optional(L, 2, "publish")
		list := publishedList{
			allowEmpty: f.Bool("allow_empty", false),
			partial:    f.Bool("partial", false),
			warning:    textfmt.OneLine(f.String("warning", "")),
		}
		skipped := f.Strings("skipped")
		read := readEntry
		if f.Bool("immutable", false) {
			read = cache.read
		}
		f.Raise()
		if n := L.CheckTable(1).Len(); n > model.MaxMembers {
			publish(publishedList{}, fmt.Errorf("published %d servers; the limit is %d", n, model.MaxMembers))
			return 0
		}
		var err error
		vm.Uncounted(L, func() { list.entries, err = readEntriesWith(L, L.Get(1), read) })
		cache.trim(len(list.entries.List))
		list.entries.Names = w.names
		for _, reason := range skipped {
			list.entries.Skipped = append(list.entries.Skipped, textfmt.OneLine(reason))
		}
		publish(list, err)
		vm.Wait(L, func(context.Context) {}) // other tasks may run, and the time budget starts again
		return 0
	}
}

// An entryCache has the entries that were read from items which the policy has promised not to change. Reading them
// again would be most of the cost of a small change in a long list.
type entryCache map[*lua.LTable]discovery.Entry

func (c entryCache) read(item lua.LValue) (discovery.Entry, error) {
	table, isTable := item.(*lua.LTable)
	if entry, ok := c[table]; ok {
		return entry, nil
	}
	entry, err := readEntry(item)
	if err == nil && isTable {
		c[table] = entry
	}
	return entry, err
}

// trim empties the cache once most of it is for items that are no longer listed.
func (c entryCache) trim(listed int) {
	if len(c) > 2*listed {
		clear(c)
	}
}

// resolveLists passes on each list with its host names resolved, and again when their addresses expire. It returns once
// running has ended and nothing is left to pass on.
func resolveLists(ctx, running context.Context, lists *feed.Latest[publishedList], publish func(model.Listing, error)) {
	var list publishedList
	var seen feed.Version
	var validFor time.Duration
	for {
		next, version, err := nextList(running, lists, seen, validFor)
		switch {
		case version > seen && err != nil:
			seen, validFor = version, 0
			publish(model.Listing{}, err)
			continue
		case version > seen:
			seen, list = version, next
		case running.Err() != nil:
			return
		}
		listing := list.entries.Resolve(ctx)
		listing.ReallyEmpty = list.allowEmpty && len(list.entries.List)+len(list.entries.Skipped) == 0
		listing.Partial, listing.Warning = list.partial, list.warning
		validFor = listing.TTL
		if len(listing.Members) == 0 && len(list.entries.List) > 0 {
			validFor = minResolveInterval // the lookups ran out of time
		}
		publish(listing, nil)
	}
}

// nextList waits for a result, but no longer than the last list is valid; zero is no limit.
func nextList(ctx context.Context, lists *feed.Latest[publishedList], seen feed.Version, validFor time.Duration) (publishedList, feed.Version, error) {
	if validFor > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, max(validFor, minResolveInterval))
		defer cancel()
	}
	return lists.Next(ctx, seen)
}
