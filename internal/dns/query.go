package dns

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"

	miekg "github.com/miekg/dns"
)

// DefaultEDNS is the largest response over UDP, in bytes, that all networks transport
// unfragmented (https://www.dnsflagday.net/2020/).
const DefaultEDNS = 1232

// answerCountOffset is where the header of a message has the number of answers (RFC 1035, 4.1.1).
const answerCountOffset = 6

// ErrOther means that a message does not answer the query. Over UDP anybody can send
// such messages; ignore them (RFC 5452, 9.1).
var ErrOther = errors.New("an answer to another question")

// A Query is one question to a name server.
type Query struct {
	ID          uint16 // random, so that others cannot forge a response
	Name        Name
	Type        Type
	NoRecursion bool // the server must answer from its own data
	EDNS        int  // largest response over UDP, 512 to 65535 bytes; 0 disables EDNS
}

// NewQuery returns a query for the records of a name and type.
func NewQuery(name Name, kind Type) Query {
	return Query{ID: uint16(rand.Uint32()), Name: name, Type: kind, EDNS: DefaultEDNS}
}

// Wire returns the query as it is sent over UDP. It fails only for a name that [NewName] never returns.
func (q Query) Wire() ([]byte, error) { return q.message().Pack() }

// Send writes the query to a UDP or TCP connection.
func (q Query) Send(conn net.Conn) error {
	server := miekg.Conn{Conn: conn}
	return server.WriteMsg(q.message())
}

func (q Query) message() *miekg.Msg {
	m := &miekg.Msg{
		MsgHdr:   miekg.MsgHdr{Id: q.ID, RecursionDesired: !q.NoRecursion},
		Question: []miekg.Question{{Name: escape(q.Name), Qtype: uint16(q.Type), Qclass: miekg.ClassINET}},
	}
	if q.EDNS > 0 {
		m.SetEdns0(uint16(q.EDNS), false)
	}
	return m
}

// Receive reads one message from a UDP or TCP connection. One that is shorter than a header is returned empty.
func Receive(conn net.Conn) ([]byte, error) {
	server := miekg.Conn{Conn: conn, UDPSize: miekg.MaxMsgSize}
	data, err := server.ReadMsgHeader(nil)
	if errors.Is(err, miekg.ErrShortRead) {
		return nil, nil
	}
	return data, err
}

// A Message is a response.
type Message struct {
	miekg.MsgHdr
	Records []Record // of the answer section
	size    int      // in bytes, as it was received
}

// Read parses a response to the query. If the ID or the question differ, the error is [ErrOther]. A response with an
// error code may lack the question. A message that has the ID of the query keeps its header despite any error.
func (q Query) Read(data []byte) (Message, error) {
	var parsed miekg.Msg
	damage := parsed.Unpack(data)
	if !parsed.Response || parsed.Id != q.ID {
		return Message{}, ErrOther
	}
	m := Message{MsgHdr: parsed.MsgHdr, size: len(data)}
	switch {
	case len(parsed.Question) == 0 && damage != nil:
		return m, damage
	case len(parsed.Question) == 0 && m.Rcode != miekg.RcodeSuccess:
		return m, nil
	case len(parsed.Question) != 1 || !q.asks(parsed.Question[0]):
		return m, ErrOther
	}

	// The library accepts a message that ends before its last record, which would shorten a list of servers.
	// Damage to the later sections does not matter.
	announced := int(binary.BigEndian.Uint16(data[answerCountOffset:]))
	if len(parsed.Answer) < announced {
		return m, cmp.Or(damage, fmt.Errorf("only %d of %d records", len(parsed.Answer), announced))
	}
	var err error
	m.Records, err = newRecords(parsed.Answer)
	return m, err
}

// asks reports whether a question is that of the query. The case of names does not matter (RFC 4343).
func (q Query) asks(other miekg.Question) bool {
	isSameName := strings.EqualFold(unescape(other.Name), string(q.Name))
	return isSameName && Type(other.Qtype) == q.Type && other.Qclass == miekg.ClassINET
}
