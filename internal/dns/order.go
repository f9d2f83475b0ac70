package dns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// patience is how long a name server may be silent before it has failed, as in resolv.conf(5).
	patience = 5 * time.Second

	// patientAttempts is how often a query is sent in that time, so that a short lookup survives a lost packet.
	patientAttempts = 4
)

// isSilent says for each name server whether its last query has outlasted patience. It belongs to the process, because
// most lookups end before that is known.
var isSilent sync.Map

// askInOrder asks a server only if those before it have failed. One that has been silent is still asked first, so that
// it takes over again when it returns, but it has only spareDelay to respond.
func (r Resolver) askInOrder(ctx context.Context, q Query) (records []Record, err error) {
	for i, server := range r.Servers {
		var delayOver <-chan time.Time
		wasSilent, _ := isSilent.Load(server)
		hasSpare := i < len(r.Servers)-1
		if wasSilent == true && hasSpare {
			delayOver = time.After(spareDelay)
		}
		select {
		case got := <-r.askPatiently(server, q):
			if got.err == nil {
				return got.records, nil
			}
			err = got.err
		case <-delayOver:
		case <-ctx.Done():
			return nil, fmt.Errorf("resolver %v: %w", server, timeoutError(ctx, ctx.Err()))
		}
	}
	return nil, err
}

// askPatiently gives a server all of patience even if the lookup ends sooner, because nothing else tells a slow server
// from a dead one.
func (r Resolver) askPatiently(server netip.AddrPort, q Query) <-chan reply {
	replies := make(chan reply, 1)
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		records, err := r.exchange(ctx, q, slices.Repeat([]netip.AddrPort{server}, patientAttempts))
		isSilent.Store(server, errors.Is(err, ErrSilent))
		replies <- reply{records: records, err: err}
	}()
	return replies
}
