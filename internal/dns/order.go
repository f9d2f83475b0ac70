package dns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	// patience is how long a name server may be silent before it has failed, as in resolv.conf(5).
	patience = 5 * time.Second

	// patientAttempts is how often a query is sent in that time, so that a short lookup survives a lost packet.
	patientAttempts = 4
)

// askInOrder asks a server only if those before it have failed. One that has been silent is still asked first, so that
// it takes over again when it returns, but it has only spareDelay to respond.
func (r Resolver) askInOrder(ctx context.Context, q Query) (records []Record, err error) {
	for i, server := range r.Servers {
		var delayOver <-chan time.Time
		hasSpare := i < len(r.Servers)-1
		if hasSpare && silences.has(server, q) {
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
		began := time.Now()
		records, err := r.exchange(ctx, q, slices.Repeat([]netip.AddrPort{server}, patientAttempts))
		if errors.Is(err, ErrSilent) {
			silences.add(server, q, began)
		} else {
			silences.end(server, q)
		}
		replies <- reply{records: records, err: err}
	}()
	return replies
}
