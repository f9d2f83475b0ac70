package dns

import (
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	miekg "github.com/miekg/dns"
)

// A Record is a resource record. Its type decides which of the other fields are set.
type Record struct {
	Type Type
	TTL  time.Duration

	Addr netip.Addr // A and AAAA
	Text string     // TXT, with its strings joined, as for SPF and DKIM (RFC 7208, 3.3)
	Host Name       // CNAME, NS, PTR, MX and SRV; for SOA, the primary name server

	Priority     uint16 // MX and SRV
	Weight, Port uint16 // SRV

	Mailbox                                 Name   // SOA
	Serial, Refresh, Retry, Expire, Minimum uint32 // SOA
}

// newRecords converts the records of the Internet class, and leaves out others.
func newRecords(all []miekg.RR) ([]Record, error) {
	records := make([]Record, 0, len(all))
	for _, rr := range all {
		header := rr.Header()
		if header.Class != miekg.ClassINET {
			continue
		}
		record, isWhole := recordData(rr)
		if !isWhole {
			return nil, fmt.Errorf("incomplete %v record", miekg.Type(header.Rrtype))
		}
		record.Type = Type(header.Rrtype)
		record.TTL = time.Duration(header.Ttl) * time.Second
		records = append(records, record)
	}
	return records, nil
}

// recordData converts the data of a record. The library accepts data that ends early, and leaves the rest empty.
func recordData(rr miekg.RR) (r Record, isWhole bool) {
	switch rr := rr.(type) {
	case *miekg.A:
		r.Addr, isWhole = netip.AddrFromSlice(rr.A)
		return r, isWhole
	case *miekg.AAAA:
		r.Addr, isWhole = netip.AddrFromSlice(rr.AAAA)
		return r, isWhole
	case *miekg.TXT:
		return Record{Text: unescape(strings.Join(rr.Txt, ""))}, true
	case *miekg.CNAME:
		r = Record{Host: receivedName(rr.Target)}
	case *miekg.NS:
		r = Record{Host: receivedName(rr.Ns)}
	case *miekg.PTR:
		r = Record{Host: receivedName(rr.Ptr)}
	case *miekg.MX:
		r = Record{Host: receivedName(rr.Mx), Priority: rr.Preference}
	case *miekg.SRV:
		r = Record{Host: receivedName(rr.Target), Priority: rr.Priority, Weight: rr.Weight, Port: rr.Port}
	case *miekg.SOA:
		r = Record{
			Host: receivedName(rr.Ns), Mailbox: receivedName(rr.Mbox),
			Serial: rr.Serial, Refresh: rr.Refresh, Retry: rr.Retry, Expire: rr.Expire, Minimum: rr.Minttl,
		}
	default:
		return r, true
	}
	return r, r.Host != ""
}

func receivedName(escaped string) Name { return Name(unescape(escaped)) }

// escapes matches those escapes of a zone file that stand for a byte other than a dot (RFC 1035, 5.1).
var escapes = regexp.MustCompile(`\\(\d{3}|[^.])`)

// unescape returns the bytes of a name or text that the library has written as in a zone file. A dot within a label
// keeps its backslash, which tells it from the end of the label.
func unescape(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	return escapes.ReplaceAllStringFunc(text, func(match string) string {
		code, err := strconv.ParseUint(match[1:], 10, 8)
		if err != nil {
			return match[1:]
		}
		return string([]byte{byte(code)})
	})
}

// escape returns a name as the library reads it.
func escape(name Name) string { return strings.ReplaceAll(string(name), `\`, `\\`) }
