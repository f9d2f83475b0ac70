package dns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	miekg "github.com/miekg/dns"
)

const (
	// minCutRecords is the fewest records that servers cut an answer to: Consul sends three without EDNS.
	minCutRecords = 3

	// maxConfirmTime is how long to wait for TCP if the answer over UDP will do. Firewalls may drop it.
	maxConfirmTime = time.Second
)

var errTooLong = errors.New("the answer does not fit into a DNS message of 64 KiB; " +
	"split the records over several names, or use another kind of source, such as source.consul")

// fills reports whether a message has no room for two more records within a limit in bytes.
func (m Message) fills(limit int) bool {
	if len(m.Records) < minCutRecords {
		return false
	}
	roomForTwo := 2 * m.size / len(m.Records)
	return m.size <= limit && m.size+roomForTwo > limit
}

// isCut reports whether even a final answer is a part. Consul cuts an answer that is too long for TCP to a random
// selection, and does not always set the truncation flag.
func (m Message) isCut() bool { return m.Truncated || m.fills(miekg.MaxMsgSize) }

// confirm returns the whole of an answer that came over UDP without the truncation flag. Its size does not prove
// that it is whole, because servers also limit the number of records, so any answer with several is requested
// over TCP. If that fails, the first answer counts, unless it is so full that it was probably cut.
func (q Query) confirm(ctx context.Context, to netip.AddrPort, first Message) (Message, error) {
	if len(first.Records) < minCutRecords {
		return first, nil
	}
	if first.fills(q.EDNS) {
		whole, err := q.over(ctx, tcp, to)
		if err != nil {
			return whole, fmt.Errorf("the answer over UDP is full and may be a part, and TCP failed: %w", err)
		}
		return whole, nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxConfirmTime)
	defer cancel()
	whole, err := q.over(ctx, tcp, to)
	if err == nil && whole.Rcode == miekg.RcodeSuccess {
		return whole, nil
	}
	return first, nil
}
