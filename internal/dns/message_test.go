package dns

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestNewName(t *testing.T) {
	long := strings.Repeat("x", 63)
	for text, want := range map[string]string{
		"www.example":  "www.example.",
		"www.example.": "www.example.",
		".":            ".",
		long + "." + long + "." + long + ".short": long + "." + long + "." + long + ".short.",
		"":            `! label "": `,
		"a..b":        `! label "": `,
		"a.b..":       `! label "": `,
		long + "x.b":  "! label ",
		"a b":         `! label "a b": `,
		"caf\u00e9.x": "! label ",
		long + "." + long + "." + long + "." + long: "! want at most 253 characters",
	} {
		name, err := NewName(text)
		if wrong, refused := strings.CutPrefix(want, "! "); refused {
			if err == nil || !strings.HasPrefix(err.Error(), wrong) {
				t.Errorf("%s: got %v, want %s", text, err, wrong)
			}
		} else if err != nil || string(name) != want {
			t.Errorf("%s: got %v, %v", text, name, err)
		}
	}
}

func TestReverse(t *testing.T) {
	for addr, want := range map[string]string{
		"192.0.2.1":        "1.2.0.192.in-addr.arpa.",
		"::ffff:192.0.2.1": "1.2.0.192.in-addr.arpa.",
		"2001:db8::10":     "0.1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa.",
	} {
		if got := Reverse(netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s: got %s, want %s", addr, got, want)
		}
	}
}

func TestCodeNamesAndTypes(t *testing.T) {
	for code, want := range map[int]string{0: "NOERROR", 3: "NXDOMAIN", 4: "NOTIMP", 10: "NOTZONE", 15: "15"} {
		if got := CodeName(code); got != want {
			t.Errorf("%d is %s, want %s", code, got, want)
		}
	}
	for _, name := range Types() {
		if kind := TypeOf(name); dnsmessage.Type(kind).String() != "Type"+name {
			t.Errorf("%s is %v", name, kind)
		}
	}
	if kind := TypeOf("AXFR"); kind != 0 {
		t.Errorf("AXFR is %v", kind)
	}
}

func TestQueryWire(t *testing.T) {
	for _, tt := range []struct {
		name    string
		change  func(*Query)
		recurse bool
		edns    int
	}{
		{"default", func(*Query) {}, true, 1232},
		{"without EDNS", func(q *Query) { q.EDNS = 0 }, true, 0},
		{"large answers", func(q *Query) { q.EDNS = 4096 }, true, 4096},
		{"without recursion", func(q *Query) { q.NoRecursion = true }, false, 1232},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := NewQuery(mustName(t, "www.example"), MX)
			tt.change(&q)
			wire, err := q.Wire()
			var m dnsmessage.Message
			if err != nil || m.Unpack(wire) != nil {
				t.Fatalf("%x, %v", wire, err)
			}
			size := 0
			for _, r := range m.Additionals {
				size = int(r.Header.Class) // the field that OPT uses for it (RFC 6891, 6.1.2)
			}
			question := dnsmessage.Question{Name: dnsmessage.MustNewName("www.example."), Type: dnsmessage.TypeMX, Class: dnsmessage.ClassINET}
			if m.ID != q.ID || m.RecursionDesired != tt.recurse || size != tt.edns || len(m.Questions) != 1 || m.Questions[0] != question {
				t.Errorf("sent %+v", m)
			}
		})
	}
	if _, err := (Query{Name: "www"}).Wire(); err == nil {
		t.Error("an incomplete name is accepted")
	}
}

// respond returns the response to a query, with these answers.
func respond(t *testing.T, q Query, answers ...dnsmessage.ResourceBody) []byte {
	t.Helper()
	wire, err := q.Wire()
	var m dnsmessage.Message
	if err != nil || m.Unpack(wire) != nil {
		t.Fatalf("%x, %v", wire, err)
	}
	m.Response = true
	for _, body := range answers {
		header := dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET}
		m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: body})
	}
	wire, err = m.Pack()
	if err != nil {
		t.Fatal(err)
	}
	return wire
}

func TestNamesAndTextsHaveNoEscapes(t *testing.T) {
	q := NewQuery(mustName(t, `o'brien@x\065.example`), TXT)
	text := &dnsmessage.TXTResource{TXT: []string{`{"up": "\.\065"}`, " caf\u00e9\n\xff"}}
	alias := &dnsmessage.CNAMEResource{CNAME: dnsmessage.MustNewName("web (1).example.")}

	m, err := q.Read(respond(t, q, text, alias))

	want := []Record{{Type: TXT, Text: strings.Join(text.TXT, "")}, {Type: CNAME, Host: "web (1).example."}}
	if err != nil || !slices.Equal(m.Records, want) {
		t.Errorf("got %+v, %v, want %+v", m.Records, err, want)
	}
}

func TestIncompleteRecordsAreErrors(t *testing.T) {
	for kind, data := range map[Type][]byte{A: nil, AAAA: nil, CNAME: nil, SOA: nil, SRV: {0, 1, 0, 1, 0, 80}} {
		q := NewQuery("www.example.", kind)

		m, err := q.Read(respond(t, q, &dnsmessage.UnknownResource{Type: dnsmessage.Type(kind), Data: data}))

		if err == nil {
			t.Errorf("type %d: got %+v, want an error", kind, m.Records)
		}
	}
}

func TestOnlyTheAnswerSectionMustBeWhole(t *testing.T) {
	const optSize = 11
	q := NewQuery("www.example.", A)
	wire := respond(t, q, &dnsmessage.AResource{}, &dnsmessage.AResource{})
	for size := range len(wire) + 1 {
		m, err := q.Read(wire[:size])

		hasAnswers := size >= len(wire)-optSize
		if (err == nil) != hasAnswers || hasAnswers && len(m.Records) != 2 {
			t.Errorf("%d of %d bytes: got %d records, %v", size, len(wire), len(m.Records), err)
		}
	}
}

// FuzzQueryRead checks that only responses with the ID of the query are accepted, and
// that their addresses are valid.
func FuzzQueryRead(f *testing.F) {
	q := Query{ID: 7, Name: "www.example.", Type: A, EDNS: DefaultEDNS}
	wire, err := q.Wire()
	var m dnsmessage.Message
	if err != nil || m.Unpack(wire) != nil {
		f.Fatal(err)
	}
	f.Add(wire)
	m = rightAnswer(m)
	if wire, err = m.Pack(); err != nil {
		f.Fatal(err)
	}
	f.Add(wire)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := q.Read(data)
		if err == nil && (len(data) < 12 || binary.BigEndian.Uint16(data) != 7 || data[2]&0x80 == 0) {
			t.Errorf("%x is taken for an answer", data)
		}
		for _, r := range m.Records {
			if r.Type == A && !r.Addr.Is4() {
				t.Errorf("%x has the address %v", data, r.Addr)
			}
		}
	})
}
