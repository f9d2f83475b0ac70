package checks

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/dns"
	"luavs/internal/textfmt"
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

// The values of [DNS.EDNS] other than the default.
const (
	ednsDisabled = -1
	minEDNS      = 512
	maxEDNS      = 65535
)

// Mistakes joins all that is wrong with the settings, each on a line of its own that begins with the name of the
// setting in a policy.
//
// An answer is written as in a zone file. It is an address for A and AAAA; a name for CNAME, NS and PTR; "PREFERENCE
// NAME" for MX; "PRIORITY WEIGHT PORT NAME" for SRV; "PRIMARY MAILBOX SERIAL REFRESH RETRY EXPIRE MINIMUM" for SOA; and
// the text, with its strings joined, for TXT. Names are complete, with or without their last dot.
func (c DNS) Mistakes() error {
	_, nameErr := dnsName(c.Name)
	isKnownType := dns.TypeOf(c.typeName()) != 0
	isEDNSSize := c.EDNS >= minEDNS && c.EDNS <= maxEDNS
	isValidEDNS := isEDNSSize || c.EDNS == 0 || c.EDNS == ednsDisabled
	errs := []error{
		c.Route.Mistakes(),
		c.Proxy.Mistake(),
		check.MistakeUnless(c.Proxy == "" || c.TCP, "proxy_protocol", `needs transport = "tcp"`),
		check.BadValueUnless(nameErr == nil, "name", c.Name, "%w", nameErr),
		check.BadValueUnless(isKnownType, "type", c.Type, "want one of %s", strings.Join(dns.Types(), ", ")),
		check.BadValueUnless(isValidEDNS, "edns", c.EDNS, "want %d to %d bytes", minEDNS, maxEDNS),
		check.BadValueUnless(c.MinAnswers >= 0, "min_answers", c.MinAnswers, "want 0 or more"),
	}
	for _, code := range c.Codes {
		if !slices.Contains(dns.Codes(), strings.ToUpper(code)) {
			errs = append(errs, check.BadValuef("rcode", code, "want one of %s", strings.Join(dns.Codes(), ", ")))
		}
	}
	for _, answer := range c.Answers {
		_, err := canonicalAnswer(c.typeName(), answer)
		if err != nil && isKnownType {
			errs = append(errs, check.BadValuef("answer", answer, "%w", err))
		}
	}
	return errors.Join(errs...)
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
	query := dns.NewQuery(name, dns.TypeOf(c.typeName()))
	query.NoRecursion = c.NoRecursion
	if c.EDNS > 0 {
		query.EDNS = c.EDNS
	}
	if c.EDNS <= ednsDisabled {
		query.EDNS = 0
	}
	return query
}

// dnsName returns the name in text, or the root if it is empty.
func dnsName(text string) (dns.Name, error) { return dns.NewName(cmp.Or(text, ".")) }

// judge evaluates the code of a response, and then its records.
func (c DNS) judge(r *check.Run, response dns.Message) error {
	return c.judgeRecords(r, dns.CodeName(response.Rcode), c.recordTexts(response))
}

func (c DNS) judgeRecords(r *check.Run, code string, records []string) error {
	if !c.accepts(code) {
		return check.Faultf(check.Status, "rcode %s, want %s", code, strings.Join(c.codes(), " or "))
	}
	missing := c.findMissing(records)
	count := len(records)
	switch {
	case missing != "":
		return check.Faultf(check.Body, "answer: %s not found in %d %s records", missing, count, c.typeName())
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

// findMissing describes the first wanted record that is missing, if any.
func (c DNS) findMissing(records []string) string {
	for _, answer := range c.Answers {
		wanted, _ := canonicalAnswer(c.typeName(), answer)
		if !slices.Contains(records, wanted) {
			return textfmt.Quote(answer)
		}
	}
	if c.AnswerMatch != nil && !slices.ContainsFunc(records, c.AnswerMatch.MatchString) {
		return "a match of " + textfmt.Quote(c.AnswerMatch.String())
	}
	return ""
}

func (c DNS) accepts(code string) bool {
	return slices.ContainsFunc(c.codes(), func(accepted string) bool { return strings.EqualFold(accepted, code) })
}

// recordTexts returns the records of the queried type, as text. It skips others, such as the CNAME records that lead
// to them.
func (c DNS) recordTexts(response dns.Message) (texts []string) {
	kind := dns.TypeOf(c.typeName())
	for _, record := range response.Records {
		if record.Type == kind {
			texts = append(texts, recordText(record))
		}
	}
	return texts
}
