package checks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/dns"
)

// DNS sends one query to a name server, and passes when the response has an accepted
// code and contains the wanted records. The zero DNS queries the SOA record of the root
// and accepts NOERROR, with or without a record, as keepalived does.
type DNS struct {
	connect.Route                       // where to connect
	Name          string                // the queried name; the root if empty
	Type          string                // the queried type, one of [dns.Types]; SOA if empty
	TCP           bool                  // use TCP only; otherwise it is used when a response is truncated over UDP
	Proxy         connect.ProxyProtocol // the PROXY header, sent first; it needs TCP
	NoRecursion   bool                  // the server must answer from its own data
	EDNS          int                   // largest response over UDP, 512 to 65535 bytes; 0 is [dns.DefaultEDNS], -1 disables EDNS

	Codes       []string       // accepted response codes, of [dns.Codes]; NOERROR if empty
	Answers     []string       // records of the type that must be there, written as [DNS.Mistakes] says
	AnswerMatch *regexp.Regexp // a record of the type must match this
	MinAnswers  int            // at least this many records of the type must be there
}

// String returns the identity of the check.
func (c DNS) String() string {
	var id check.Identity
	id.Word("dns")
	connect.AddRoute(&id, c.Route)
	id.Field("proxy_protocol", string(c.Proxy))
	id.Field("name", c.Name)
	id.Field("type", c.Type)
	id.Flag("tcp", c.TCP)
	id.Flag("recursion=false", c.NoRecursion)
	id.Number("edns", c.EDNS, 0)
	for _, code := range c.Codes {
		id.Field("rcode", code)
	}
	for _, answer := range c.Answers {
		id.Field("answer", answer)
	}
	id.Pattern("answer_match", c.AnswerMatch)
	id.Number("min_answers", c.MinAnswers, 0)
	return id.String()
}

// Check implements [Check].
func (c DNS) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	return r.Result(c.run(r, t))
}

func (c DNS) run(r *check.Run, t check.Target) error {
	q := c.query()
	wire, err := q.Wire()
	if err != nil {
		return err
	}
	if !c.TCP {
		truncated, err := c.overUDP(r, c.Route.Address(t), q, wire)
		if !truncated {
			return err
		}
		r.AddStep("answer truncated, retrying over TCP")
	}
	return c.overTCP(r, t, q, wire)
}

// overUDP sends the query over UDP. Truncated means that the server wants it over TCP.
func (c DNS) overUDP(r *check.Run, to netip.AddrPort, q dns.Query, wire []byte) (truncated bool, err error) {
	s, closeConn, err := openDatagrams(r, c.Route, to, unix.SOCK_DGRAM, 0)
	if err != nil {
		return false, err
	}
	defer closeConn()
	if err := s.send(wire); err != nil {
		return false, err
	}
	r.AddStep("query sent")
	for {
		data, err := s.receive()
		if err != nil {
			return false, err
		}
		switch a, err := q.Read(data); {
		case a.Truncated: // even the question may be cut
			return true, nil
		case errors.Is(err, dns.ErrOther):
			r.Steps = append(r.Steps[:0], "query sent", "another answer ignored")
		case err != nil:
			return false, check.Faultf(check.Protocol, "answer: %v", err)
		default:
			return false, c.judge(r, a)
		}
	}
}

// overTCP sends the query over TCP.
func (c DNS) overTCP(r *check.Run, t check.Target, q dns.Query, wire []byte) error {
	conn, closeConn, err := connect.Dial(r, c.Route, t)
	if err != nil {
		return err
	}
	defer closeConn()
	if err := connect.SendProxyHeader(r, conn, c.Proxy); err != nil {
		return err
	}
	if err := dns.Send(conn, wire); err != nil {
		return err
	}
	r.AddStep("query sent")
	data, err := dns.Receive(conn)
	var cut *dns.CutError
	if errors.As(err, &cut) {
		r.AddStep("%d of %d bytes received", cut.Got, cut.Size)
		err = cut.Err
	}
	if err != nil {
		return check.ProtocolFault("answer", err)
	}
	a, err := q.Read(data)
	switch {
	case errors.Is(err, dns.ErrOther):
		return check.Faultf(check.Protocol, "%v", err)
	case err != nil:
		return check.Faultf(check.Protocol, "answer: %v", err)
	}
	return c.judge(r, a)
}

// judge judges the code of a response, then its records.
func (c DNS) judge(r *check.Run, a dns.Message) error {
	return c.judgeRecords(r, dns.CodeName(a.RCode), c.recordTexts(a))
}

func (c DNS) judgeRecords(r *check.Run, code string, records iter.Seq2[string, error]) error {
	if !c.accepts(code) {
		return check.Faultf(check.Status, "rcode %s, want %s", code, strings.Join(c.codes(), " or "))
	}
	found, count, err := c.findMissing(records)
	switch {
	case err != nil:
		return check.Faultf(check.Protocol, "answer: %v", err)
	case found != "":
		return check.Faultf(check.Body, "answer: %s not found in %d %s records", found, count, c.typeName())
	case count < c.MinAnswers:
		return check.Faultf(check.Body, "answer: %d %s records, want %d", count, c.typeName(), c.MinAnswers)
	}
	if count == 1 {
		r.AddStep("%s, 1 record", code)
	} else {
		r.AddStep("%s, %d records", code, count)
	}
	return nil
}

// findMissing returns the first wanted record that is missing, and the number of
// records of the queried type.
func (c DNS) findMissing(records iter.Seq2[string, error]) (missing string, count int, err error) {
	seen := make([]bool, len(c.Answers))
	matched := c.AnswerMatch == nil
	wanted := make([]string, len(c.Answers))
	for i, text := range c.Answers {
		wanted[i], _ = canonicalAnswer(c.typeName(), text)
	}
	for text, err := range records {
		if err != nil {
			return "", count, err
		}
		count++
		matched = matched || c.AnswerMatch.MatchString(text)
		for i, w := range wanted {
			seen[i] = seen[i] || w == text
		}
	}
	for i, ok := range seen {
		if !ok {
			return check.Quote(c.Answers[i]), count, nil
		}
	}
	if !matched {
		missing = fmt.Sprintf("a match of %s", check.Quote(c.AnswerMatch.String()))
	}
	return missing, count, nil
}

func (c DNS) accepts(code string) bool {
	for _, want := range c.codes() {
		if strings.EqualFold(want, code) {
			return true
		}
	}
	return false
}

func (c DNS) codes() []string {
	if len(c.Codes) == 0 {
		return []string{"NOERROR"}
	}
	return c.Codes
}

func (c DNS) typeName() string {
	if c.Type == "" {
		return "SOA"
	}
	return strings.ToUpper(c.Type)
}

// query returns the query for settings without mistakes.
func (c DNS) query() dns.Query {
	name, _ := dnsName(c.Name)
	q := dns.NewQuery(name, dns.TypeOf(c.typeName()))
	q.NoRecursion = c.NoRecursion
	if c.EDNS != 0 {
		q.EDNS = max(c.EDNS, 0)
	}
	return q
}

// Simulate implements [check.Simulator].
func (c DNS) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	if a.Records == nil {
		c.Answers, c.AnswerMatch, c.MinAnswers = nil, nil, 0
	}
	err = c.judgeRecords(r, cmp.Or(a.Text, c.codes()[0]), func(yield func(string, error) bool) {
		for _, record := range a.Records {
			if text, _ := canonicalAnswer(c.typeName(), record); !yield(text, nil) {
				return
			}
		}
	})
	return r.Result(err)
}
