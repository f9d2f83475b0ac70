package simulate

import (
	"context"
	"sync"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/feed"
)

// A simulatedWatcher publishes each list of t:source immediately. Until there is one, a watch function of the policy
// runs against the world.
type simulatedWatcher struct {
	process  *process
	name     string
	real     model.Watcher
	isScript bool
}

func (w *simulatedWatcher) List(ctx context.Context) (model.Listing, error) {
	return feed.First(ctx, w.Watch)
}

func (w *simulatedWatcher) Watch(ctx context.Context, publish func(model.Listing, error)) error {
	if _, given := w.process.listFor(w.name); !given {
		if replaced, err := w.watchUntilGiven(ctx, publish); !replaced {
			return err
		}
	}
	for seen := feed.Version(0); ctx.Err() == nil; {
		l, _ := w.process.listFor(w.name)
		publish(model.Listing{Members: l.members}, l.err)
		_, seen, _ = w.process.listsChanged.Next(ctx, seen)
	}
	return nil
}

// watchUntilGiven runs the real watcher, and reports whether a list of the test has replaced it.
func (w *simulatedWatcher) watchUntilGiven(ctx context.Context, publish func(model.Listing, error)) (replaced bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var waiter sync.WaitGroup
	waiter.Go(func() {
		defer cancel()
		for seen := feed.Version(0); ctx.Err() == nil && !replaced; {
			_, seen, _ = w.process.listsChanged.Next(ctx, seen)
			_, replaced = w.process.listFor(w.name)
		}
	})
	if w.isScript {
		err = w.real.Watch(discovery.WithoutLookups(ctx), publish)
		w.process.noteSourceError(ctx, w.name, err)
		cancel()
	} else {
		publish(model.Listing{}, w.process.notAsked(w.name))
	}
	waiter.Wait()
	return replaced, err
}
