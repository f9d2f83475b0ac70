package stdlib

import (
	"context"
	"net/http/httptrace"
	"sync/atomic"
)

// A lookupWatch knows whether a connection still waits for DNS, so that a timeout is not blamed on a server that was
// never contacted. It is safe for concurrent use.
type lookupWatch struct {
	name atomic.Pointer[string] // nil unless a lookup is pending
}

// attach returns a context whose lookups are watched. The hooks also work for a dialer outside HTTP.
func (w *lookupWatch) attach(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, w.hooks())
}

func (w *lookupWatch) hooks() *httptrace.ClientTrace {
	return &httptrace.ClientTrace{
		DNSStart: func(info httptrace.DNSStartInfo) { w.name.Store(&info.Host) },
		// DNSDone would not do, because it is also called when the lookup times out.
		ConnectStart: func(_, _ string) { w.end() },
	}
}

func (w *lookupWatch) end() { w.name.Store(nil) }

// note returns what to append to the reason for a timeout. It is empty unless a lookup is pending.
func (w *lookupWatch) note() string {
	name := w.name.Load()
	if name == nil {
		return ""
	}
	return "; DNS has not resolved " + *name
}
