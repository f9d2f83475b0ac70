package checks

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"regexp"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/dns"
)

// DNS sends one query to a name server, and passes when the response has an accepted code and contains the wanted
// records. The zero DNS queries the SOA record of the root and accepts NOERROR, with or without a record, as keepalived
// does.
type DNS struct {
	connect.Route

	// Name is the queried name, by default the root. Type is one of [dns.Types], by default SOA.
	Name string
	Type string

	// TCP makes the check use TCP only. Otherwise it uses TCP after a truncated response over UDP.
	TCP bool

	// Proxy selects a PROXY header to send first. It requires TCP.
	Proxy connect.ProxyProtocol

	// NoRecursion asks the server to respond from its own data.
	NoRecursion bool

	// EDNS is the size of the largest response over UDP, from 512 to 65535 bytes. Zero means [dns.DefaultEDNS], and -1
	// disables EDNS.
	EDNS int

	// Codes are those of [dns.Codes] that are accepted, by default NOERROR.
	Codes []string

	// The records of the queried type must include all Answers and a match of AnswerMatch, and there must be at least
	// MinAnswers of them. [DNS.Mistakes] describes how a record is written.
	Answers     []string
	AnswerMatch *regexp.Regexp
	MinAnswers  int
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
	query := c.query()
	if !c.TCP {
		truncated, err := c.overUDP(r, c.Route.Address(t), query)
		if !truncated {
			return err
		}
		r.AddStep("answer truncated, retrying over TCP")
	}
	return c.overTCP(r, t, query)
}

// overUDP sends the query over UDP. Truncated means that the server wants it over TCP.
func (c DNS) overUDP(r *check.Run, to netip.AddrPort, query dns.Query) (truncated bool, err error) {
	wire, err := query.Wire()
	if err != nil {
		return false, err
	}
	socket, err := openDatagrams(r, c.Route, to, unix.SOCK_DGRAM, 0)
	if err != nil {
		return false, err
	}
	defer socket.close()
	if err := socket.send(wire); err != nil {
		return false, err
	}
	r.AddStep("query sent")
	for {
		data, err := socket.receive()
		if err != nil {
			return false, err
		}
		response, err := query.Read(data)
		switch {
		case response.Truncated:
			// This comes before the errors, because even the question may be cut off.
			return true, nil
		case errors.Is(err, dns.ErrOther):
			r.Steps = append(r.Steps[:0], "query sent", "another answer ignored")
		case err != nil:
			return false, check.Faultf(check.Protocol, "answer: %v", err)
		default:
			return false, c.judge(r, response)
		}
	}
}

// overTCP sends the query over TCP.
func (c DNS) overTCP(r *check.Run, t check.Target, query dns.Query) error {
	conn, closeConn, err := connect.Dial(r, c.Route, t)
	if err != nil {
		return err
	}
	defer closeConn()
	if err := connect.SendProxyHeader(r, conn, c.Proxy); err != nil {
		return err
	}
	if err := query.Send(conn); err != nil {
		return err
	}
	r.AddStep("query sent")
	data, err := dns.Receive(conn)
	if err != nil {
		return check.ProtocolFault("answer", err)
	}
	response, err := query.Read(data)
	switch {
	case errors.Is(err, dns.ErrOther):
		return check.Faultf(check.Protocol, "%v", err)
	case err != nil:
		return check.Faultf(check.Protocol, "answer: %v", err)
	}
	return c.judge(r, response)
}

// Simulate implements [check.Simulator].
func (c DNS) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	r, err := reply.Start(ctx)
	if c.TCP {
		r.Contact = reply.Contact()
	}
	if err != nil {
		return r.Failed(err)
	}
	if reply.Records == nil {
		// A reply that says nothing about records satisfies all conditions on them.
		c.Answers = nil
		c.AnswerMatch = nil
		c.MinAnswers = 0
	}
	code := cmp.Or(reply.Text, c.codes()[0])
	err = c.judgeRecords(r, code, c.simulatedRecords(reply))
	return r.Result(err)
}

// simulatedRecords is [DNS.recordTexts] for a simulated response.
func (c DNS) simulatedRecords(reply check.Reply) (texts []string) {
	for _, record := range reply.Records {
		text, _ := canonicalAnswer(c.typeName(), record)
		texts = append(texts, text)
	}
	return texts
}
