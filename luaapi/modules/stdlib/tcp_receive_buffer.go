package stdlib

import (
	"fmt"
	"io"

	"luavs/checks/check"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
)

// This file holds the data that a TCP connection has received, and divides it as Lua code asks. The module tcp and the
// polled checks of package checklib share it, so that a probe gets the same data and the same reasons from both.

// MaxReceived bounds the received data of a connection that Lua code has not read, in bytes.
const MaxReceived = 64 << 10

// A ReceiveBuffer holds the received data that Lua code has not read. A failed receive leaves it there for the next one.
type ReceiveBuffer struct {
	Data         []byte
	HasResponded bool

	// End is why no more data will arrive. It is nil while the connection is open.
	End error
}

// Cut removes and returns what find looks for. It fails after most bytes without a result, and reports false if the
// data is not enough to decide.
func (b *ReceiveBuffer) Cut(find Finder, most int) (data string, isDecided bool, err error) {
	came := b.Data[:min(len(b.Data), most)]
	ended := b.End == io.EOF && len(b.Data) <= most
	size, taken, isFound := find(came, ended)
	if isFound {
		b.Data = b.Data[taken:]
		return string(came[:size]), true, nil
	}
	if len(b.Data) > most {
		reason := fmt.Sprintf("%d bytes received without it, which is the limit", most)
		return "", true, &host.Failure{Cause: check.Protocol, Reason: reason}
	}
	return "", false, nil
}

// Progress says how far the connection to addr has got, for the reason of a timeout.
func (b *ReceiveBuffer) Progress(addr string) string {
	switch {
	case !b.HasResponded:
		return fmt.Sprintf("connected to %s, but it has not responded", addr)
	case len(b.Data) == 0:
		return fmt.Sprintf("connected to %s, waiting for its next response", addr)
	}
	return fmt.Sprintf("connected to %s, %d bytes received, not enough%s", addr, len(b.Data), b.Quote())
}

// Quote returns the end of a message that shows the data, which may be a wrong response.
func (b *ReceiveBuffer) Quote() string {
	if len(b.Data) == 0 {
		return ""
	}
	return ": " + textfmt.Quote(string(b.Data))
}

// EndFailure returns the [*host.Failure] of a receive that needs more data after the end.
func (b *ReceiveBuffer) EndFailure() error {
	if b.End == io.EOF {
		reason := fmt.Sprintf("the server closed the connection; %d bytes received", len(b.Data))
		return &host.Failure{Cause: check.Protocol, Reason: reason}
	}
	return host.NetworkFailure(b.End, 0)
}
