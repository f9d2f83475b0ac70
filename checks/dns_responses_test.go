package checks

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/checks/servertest"
)

// reply returns a response to a query, after change has changed it.
func reply(t testing.TB, query []byte, change func(*dnsmessage.Message)) []byte {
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

func TestDNSResponsesOverUDP(t *testing.T) {
	unchanged := func(*dnsmessage.Message) {}
	other := dnsmessage.MustNewName("other.example.")
	tests := []struct {
		name   string
		change func(*dnsmessage.Message)
		edit   func([]byte) []byte
		want   check.Result
	}{
		{"a valid response", unchanged, nil, checktest.Passing("NOERROR, 0 records")},
		{"another ID", func(m *dnsmessage.Message) { m.ID++ }, nil, otherIgnored},
		{"another name", func(m *dnsmessage.Message) { m.Questions[0].Name = other }, nil, otherIgnored},
		{"another type", func(m *dnsmessage.Message) { m.Questions[0].Type = dnsmessage.TypeA }, nil, otherIgnored},
		{"no question", func(m *dnsmessage.Message) { m.Questions = nil }, nil, otherIgnored},
		{"an error without a question", func(m *dnsmessage.Message) { m.Questions, m.RCode = nil, dnsmessage.RCodeFormatError }, nil,
			checktest.Fail(check.Status, "rcode FORMERR, want NOERROR")},
		{"the query itself", func(m *dnsmessage.Message) { m.Response = false }, nil, otherIgnored},
		{"an unnamed code", func(m *dnsmessage.Message) { m.RCode = 15 }, nil, checktest.Fail(check.Status, "rcode 15, want NOERROR")},
		{"an extended code", func(m *dnsmessage.Message) { m.Additionals[0].Header.SetEDNS0(512, 16, false) }, nil,
			checktest.Fail(check.Status, "rcode 16, want NOERROR")},
		{"a mailbox that points to itself", func(m *dnsmessage.Message) {
			const mailboxOffset = 12 + 17 + 12 + 1 // after the header, the question, the record's header and the primary
			body := &dnsmessage.UnknownResource{Type: dnsmessage.TypeSOA, Data: append([]byte{0, 0xc0, mailboxOffset}, make([]byte, 20)...)}
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}, Body: body}}
		}, nil, checktest.Fail(check.Protocol, "answer: invalid SOA record")},
		{"not a DNS message", unchanged, func([]byte) []byte { return []byte("hello") }, otherIgnored},
		{"an empty message", unchanged, func([]byte) []byte { return nil }, otherIgnored},
		{"a truncated question", unchanged, func(b []byte) []byte { b[7] = 1; return b[:12+4+5+6] },
			checktest.Fail(check.Protocol, "answer: question: ")},
		{"a missing record", unchanged, func(b []byte) []byte { b[7] = 9; return b },
			checktest.Fail(check.Protocol, "answer: ")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
				data = reply(t, data, tt.change)
				if tt.edit != nil {
					data = tt.edit(data)
				}
				s.WriteToUDPAddrPort(data, from)
			})
			checktest.LeavesNothing(t, func() {
				checktest.ExpectBut(t, checktest.AskFor(t, DNS{Name: "www.example"}, addr, tt.want), tt.want)
			})
		})
	}
}

var otherIgnored = checktest.Fail(check.Timeout, "no answer within 400ms (query sent, another answer ignored)")

func TestDNSIgnoresForgedResponses(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		for range 3 {
			s.WriteToUDPAddrPort(reply(t, data, func(m *dnsmessage.Message) { m.ID++; m.RCode = dnsmessage.RCodeServerFailure }), from)
		}
		s.WriteToUDPAddrPort(reply(t, data, func(*dnsmessage.Message) {}), from)
	})
	checktest.Expect(t, checktest.Ask(t, DNS{}, addr, checktest.Long), checktest.Pass)
}

// A server may truncate a response to its header.
func TestDNSTruncatedWithoutTheQuestion(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		s.WriteToUDPAddrPort(reply(t, data, func(m *dnsmessage.Message) { m.Truncated, m.Questions = true, nil }), from)
	})
	c := DNS{}
	q := c.query()
	wire, err := q.Wire()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), checktest.Long)
	defer cancel()
	if truncated, err := c.overUDP(check.Start(ctx), addr, q, wire); !truncated {
		t.Errorf("no retry over TCP: %v", err)
	}
}

func TestDNSTimeout(t *testing.T) {
	addr := servertest.UDP(t, func(*net.UDPConn, netip.AddrPort, []byte) {})
	checktest.LeavesNothing(t, func() {
		late := checktest.Fail(check.Timeout, "no answer within 400ms (query sent)")
		checktest.Expect(t, checktest.AskFor(t, DNS{}, addr, late), late)
	})
}

func TestDNSResponsesOverTCP(t *testing.T) {
	withLength := func(data []byte) string {
		return string(binary.BigEndian.AppendUint16(nil, uint16(len(data)))) + string(data)
	}
	readQuery := func(c *net.TCPConn) []byte {
		var length [2]byte
		io.ReadFull(c, length[:])
		data := make([]byte, binary.BigEndian.Uint16(length[:]))
		io.ReadFull(c, data)
		return data
	}
	unchanged := func(*dnsmessage.Message) {}
	for _, tt := range []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{"a valid response in pieces", func(c *net.TCPConn) {
			for _, b := range []byte(withLength(reply(t, readQuery(c), unchanged))) {
				c.Write([]byte{b})
				checktest.AwaitAcknowledged(t, c)
			}
			checktest.Hold(c)
		}, checktest.Passing("NOERROR, 0 records")},
		{"another ID", func(c *net.TCPConn) {
			io.WriteString(c, withLength(reply(t, readQuery(c), func(m *dnsmessage.Message) { m.ID++ })))
			checktest.Hold(c)
		}, checktest.Fail(check.Protocol, "an answer to another question")},
		{"silence", checktest.Hold, checktest.Fail(check.Timeout, "no answer within 400ms (connected, query sent)")},
		{"a length without data", checktest.Greets("\x00\x64", checktest.Hold),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, query sent, 0 of 100 bytes received)")},
		{"a length, then a close", checktest.Answers("\x00\x64abc", checktest.Closes), checktest.Fail(check.Protocol, "answer: the server closed before its end")},
		{"a close without data", checktest.Answers("", checktest.Closes), checktest.Fail(check.Protocol, "answer: the server closed before its end")},
		{"a reset", checktest.Answers("", checktest.Reset), checktest.Fail(check.Refused, "connection reset by peer (connected, query sent)")},
		{"an empty answer", checktest.Answers("\x00\x00", checktest.Hold), checktest.Fail(check.Protocol, "an answer to another question")},
		{"an endless response", checktest.Endless("x"), checktest.Fail(check.Protocol, "an answer to another question")},
	} {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			checktest.LeavesNothing(t, func() { checktest.Expect(t, checktest.AskFor(t, DNS{TCP: true}, addr, tt.want), tt.want) })
		})
	}
}

// TestDNSFloodOfForgedResponses checks that a flood does not extend the run beyond its
// timeout.
func TestDNSFloodOfForgedResponses(t *testing.T) {
	var forge atomic.Pointer[func()] // a response to the latest query
	forge.Store(new(runtime.Gosched))
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		forged := reply(t, data, func(m *dnsmessage.Message) { m.ID++ })
		forge.Store(new(func() { s.WriteToUDPAddrPort(forged, from) }))
	})
	go func() {
		for t.Context().Err() == nil {
			(*forge.Load())()
		}
	}()
	checktest.LeavesNothing(t, func() { checktest.Expect(t, checktest.AskFor(t, DNS{}, addr, otherIgnored), otherIgnored) })
}

// FuzzDNSResponse checks that only messages with the ID of the query are judged, and
// that no message makes the result Unknown.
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
		&dnsmessage.SOAResource{NS: q.Question.Name, MBox: q.Question.Name},
	} {
		f.Add(reply(f, wire, func(m *dnsmessage.Message) {
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Question.Name, Class: dnsmessage.ClassINET}, Body: body}}
		}))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		a, err := q.Read(data)
		if err != nil {
			return
		}
		if len(data) < 12 || binary.BigEndian.Uint16(data) != 7 || data[2]&0x80 == 0 {
			t.Errorf("%x is taken for an answer", data)
		}
		run := check.Start(t.Context())
		if err := c.judge(run, a); err != nil {
			if res := run.Failed(err); res.Outcome != check.Fail || strings.ContainsAny(res.Reason, "\r\n\x1b") {
				t.Errorf("%x gives %+v", data, res)
			}
		}
	})
}
