package checks

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// dnsResponse returns a response to a query, after change has changed it.
func dnsResponse(t testing.TB, query []byte, change func(*dnsmessage.Message)) []byte {
	t.Helper()
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		t.Error(err)
	}
	m.Response = true
	change(&m)
	data, err := m.Pack()
	if err != nil {
		t.Error(err)
	}
	return data
}

// These are the sizes of the parts of a message about www.example, in bytes.
const (
	dnsHeaderSize    = 12
	questionSize     = 17
	recordHeaderSize = 12
)

func unchanged(*dnsmessage.Message) {}

func changeID(m *dnsmessage.Message) { m.ID++ }

func formatErrorWithoutQuestion(m *dnsmessage.Message) {
	m.Questions = nil
	m.RCode = dnsmessage.RCodeFormatError
}

func addAnswer(m *dnsmessage.Message, body dnsmessage.ResourceBody) {
	header := dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}
	m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: body})
}

// addLoopingSOA adds a record whose primary is the root, and whose mailbox is a compression pointer to itself.
func addLoopingSOA(m *dnsmessage.Message) {
	const mailboxOffset = dnsHeaderSize + questionSize + recordHeaderSize + 1
	names := []byte{0, 0xc0, mailboxOffset}
	numbers := make([]byte, 20)
	addAnswer(m, &dnsmessage.UnknownResource{Type: dnsmessage.TypeSOA, Data: slices.Concat(names, numbers)})
}

// withAnswerCount changes how many records a message claims to have.
func withAnswerCount(data []byte, count uint16) []byte {
	const countOffset = 6
	binary.BigEndian.PutUint16(data[countOffset:], count)
	return data
}

func TestDNSResponsesOverUDP(t *testing.T) {
	other := dnsmessage.MustNewName("other.example.")
	tests := []struct {
		name   string
		change func(*dnsmessage.Message)
		edit   func([]byte) []byte
		want   check.Result
	}{
		{"a valid response", unchanged, nil, checktest.Passing("NOERROR, 0 records")},
		{"another ID", changeID, nil, otherIgnored},
		{"another name", func(m *dnsmessage.Message) { m.Questions[0].Name = other }, nil, otherIgnored},
		{"another type", func(m *dnsmessage.Message) { m.Questions[0].Type = dnsmessage.TypeA }, nil, otherIgnored},
		{"no question", func(m *dnsmessage.Message) { m.Questions = nil }, nil, otherIgnored},
		{
			"an error without a question",
			formatErrorWithoutQuestion,
			nil,
			checktest.Fail(check.Status, "rcode FORMERR, want NOERROR"),
		},
		{"the query itself", func(m *dnsmessage.Message) { m.Response = false }, nil, otherIgnored},
		{
			"an unnamed code",
			func(m *dnsmessage.Message) { m.RCode = 15 },
			nil,
			checktest.Fail(check.Status, "rcode 15, want NOERROR"),
		},
		{
			"an extended code",
			func(m *dnsmessage.Message) { m.Additionals[0].Header.SetEDNS0(512, 16, false) },
			nil,
			checktest.Fail(check.Status, "rcode 16, want NOERROR"),
		},
		{
			"a mailbox that points to itself",
			addLoopingSOA,
			nil,
			checktest.Fail(check.Protocol, "answer: SOA.Mbox: "),
		},
		{"not a DNS message", unchanged, func([]byte) []byte { return []byte("hello") }, otherIgnored},
		{"an empty message", unchanged, func([]byte) []byte { return nil }, otherIgnored},
		{
			"a truncated question",
			unchanged,
			func(data []byte) []byte { return withAnswerCount(data, 1)[:dnsHeaderSize+questionSize-1] },
			checktest.Fail(check.Protocol, "answer: bad question "),
		},
		{
			"a missing record",
			unchanged,
			func(data []byte) []byte { return withAnswerCount(data, 9) },
			checktest.Fail(check.Protocol, "answer: "),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
				data = dnsResponse(t, data, tt.change)
				if tt.edit != nil {
					data = tt.edit(data)
				}
				s.WriteToUDPAddrPort(data, from)
			})

			got := askWithoutLeaks(t, DNS{Name: "www.example"}, addr, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

var otherIgnored = checktest.Fail(check.Timeout, "no answer within 400ms (query sent, another answer ignored)")

func TestDNSIgnoresForgedResponses(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		forged := dnsResponse(t, data, func(m *dnsmessage.Message) {
			m.ID++
			m.RCode = dnsmessage.RCodeServerFailure
		})
		for range 3 {
			s.WriteToUDPAddrPort(forged, from)
		}
		s.WriteToUDPAddrPort(dnsResponse(t, data, unchanged), from)
	})

	got := ask(t, DNS{}, addr)

	checktest.Expect(t, got, checktest.Pass)
}

// A server may truncate a response to its header.
func TestDNSTruncatedWithoutTheQuestion(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		header := dnsResponse(t, data, func(m *dnsmessage.Message) {
			m.Truncated = true
			m.Questions = nil
		})
		s.WriteToUDPAddrPort(header, from)
	})
	c := DNS{}
	ctx, cancel := context.WithTimeout(t.Context(), checktest.Long)
	defer cancel()

	truncated, err := c.overUDP(check.Start(ctx), addr, c.query())

	if !truncated {
		t.Errorf("got the error %v, want a retry over TCP", err)
	}
}

func TestDNSTimeout(t *testing.T) {
	addr := servertest.UDP(t, func(*net.UDPConn, netip.AddrPort, []byte) {})
	want := checktest.Fail(check.Timeout, "no answer within 400ms (query sent)")

	got := askWithoutLeaks(t, DNS{}, addr, want)

	checktest.Expect(t, got, want)
}

// withLength frames a message for TCP.
func withLength(data []byte) string {
	length := binary.BigEndian.AppendUint16(nil, uint16(len(data)))
	return string(length) + string(data)
}

// readQuery reads a message that is framed for TCP.
func readQuery(c *net.TCPConn) []byte {
	var length [2]byte
	io.ReadFull(c, length[:])
	data := make([]byte, binary.BigEndian.Uint16(length[:]))
	io.ReadFull(c, data)
	return data
}

func TestDNSResponsesOverTCP(t *testing.T) {
	for _, tt := range []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{
			"a valid response in pieces",
			func(c *net.TCPConn) {
				for _, b := range []byte(withLength(dnsResponse(t, readQuery(c), unchanged))) {
					c.Write([]byte{b})
					checktest.AwaitAcknowledged(t, c)
				}
				checktest.Hold(c)
			},
			checktest.Passing("NOERROR, 0 records"),
		},
		{
			"another ID",
			func(c *net.TCPConn) {
				io.WriteString(c, withLength(dnsResponse(t, readQuery(c), changeID)))
				checktest.Hold(c)
			},
			checktest.Fail(check.Protocol, "an answer to another question"),
		},
		{"silence", checktest.Hold, checktest.Fail(check.Timeout, "no answer within 400ms (connected, query sent)")},
		{
			"a length without data",
			checktest.Greets("\x00\x64", checktest.Hold),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, query sent)"),
		},
		{
			"a length, then a close",
			checktest.Answers("\x00\x64abc", checktest.Closes),
			checktest.Fail(check.Protocol, "answer: the server closed before its end"),
		},
		{
			"a close without data",
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.Protocol, "answer: the server closed before its end"),
		},
		{
			"a reset",
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected, query sent)"),
		},
		{
			"an empty answer",
			checktest.Answers("\x00\x00", checktest.Hold),
			checktest.Fail(check.Protocol, "an answer to another question"),
		},
		{
			"an endless response",
			checktest.Endless("x"),
			checktest.Fail(check.Protocol, "an answer to another question"),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)

			got := askWithoutLeaks(t, DNS{TCP: true}, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

// TestDNSFloodOfForgedResponses checks that a flood does not extend the run beyond its timeout.
func TestDNSFloodOfForgedResponses(t *testing.T) {
	var forge atomic.Pointer[func()] // a response to the latest query
	forge.Store(new(runtime.Gosched))
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		forged := dnsResponse(t, data, changeID)
		forge.Store(new(func() { s.WriteToUDPAddrPort(forged, from) }))
	})
	go func() {
		for t.Context().Err() == nil {
			(*forge.Load())()
		}
	}()

	got := askWithoutLeaks(t, DNS{}, addr, otherIgnored)

	checktest.Expect(t, got, otherIgnored)
}

// FuzzDNSResponse checks that only messages with the ID of the query are evaluated, and that no message makes the
// result Unknown.
func FuzzDNSResponse(f *testing.F) {
	c := DNS{Name: "www.example", Type: "MX", Answers: []string{"10 mail.example"}, MinAnswers: 1}
	q := c.query()
	q.ID = 7
	wire, err := q.Wire()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(wire)
	for _, body := range []dnsmessage.ResourceBody{
		&dnsmessage.MXResource{Pref: 10, MX: dnsmessage.MustNewName("mail.example.")},
		&dnsmessage.TXTResource{TXT: []string{"x"}}, &dnsmessage.AResource{},
		&dnsmessage.SOAResource{NS: dnsmessage.MustNewName("ns.example."), MBox: dnsmessage.MustNewName("admin.example.")},
	} {
		f.Add(dnsResponse(f, wire, func(m *dnsmessage.Message) { addAnswer(m, body) }))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		a, err := q.Read(data)
		if err != nil {
			return
		}
		const responseFlag = 0x80
		if len(data) < dnsHeaderSize || binary.BigEndian.Uint16(data) != q.ID || data[2]&responseFlag == 0 {
			t.Errorf("%x is accepted, want only responses with the ID of the query", data)
		}
		run := check.Start(t.Context())
		if err := c.judge(run, a); err != nil {
			if got := run.Failed(err); got.Outcome != check.Fail || strings.ContainsAny(got.Reason, "\r\n\x1b") {
				t.Errorf("%x gives %+v, want a fail with a printable reason", data, got)
			}
		}
	})
}
