package checks

import (
	"regexp"
	"strings"
	"testing"

	"luavs/checks/connect"
	"luavs/internal/dns"
)

func TestDNSMistakes(t *testing.T) {
	for _, tt := range []struct {
		want  string // the beginning
		check DNS
	}{
		{`name "a..b": label ""`, DNS{Name: "a..b"}},
		{`name `, DNS{Name: strings.Repeat("x", 64)}},
		{`name `, DNS{Name: strings.Repeat("xxx.", 64)}},
		{`name `, DNS{Name: "a b"}},
		{`type "AXFR": want one of A, AAAA,`, DNS{Type: "AXFR"}},
		{`edns 100: `, DNS{EDNS: 100}},
		{`min_answers -1: `, DNS{MinAnswers: -1}},
		{`rcode "OK": want one of NOERROR,`, DNS{Codes: []string{"OK"}}},
		{`answer "::1": want an address of type A`, DNS{Type: "A", Answers: []string{"::1"}}},
		{`answer "192.0.2.1": want an address of type AAAA`, DNS{Type: "AAAA", Answers: []string{"192.0.2.1"}}},
		{`answer "mail.example": want 2 words for MX`, DNS{Type: "MX", Answers: []string{"mail.example"}}},
		{`answer "x mail.example": "x": want an integer`, DNS{Type: "MX", Answers: []string{"x mail.example"}}},
		{`answer "a..b": label`, DNS{Type: "NS", Answers: []string{"a..b"}}},
		{`interface `, DNS{Route: connect.Route{Interface: strings.Repeat("x", 16)}}},
	} {
		expectOneMistake(t, tt.check.Mistakes(), tt.want)
	}
}

func TestTheEDNSSizeOfAQuery(t *testing.T) {
	for setting, want := range map[int]int{-1: 0, 0: dns.DefaultEDNS, 512: 512, 65535: 65535} {
		c := DNS{EDNS: setting}

		expect(t, c.String()+": error", c.Mistakes(), nil)
		expect(t, c.String()+": size", c.query().EDNS, want)
	}
}

func TestDNSIdentity(t *testing.T) {
	c := DNS{
		Route:       connect.Route{Port: 53},
		Name:        "a.example",
		Type:        "A",
		TCP:         true,
		NoRecursion: true,
		EDNS:        512,
		Codes:       []string{"NXDOMAIN"},
		Answers:     []string{"192.0.2.1"},
		AnswerMatch: regexp.MustCompile("^1"),
		MinAnswers:  2,
	}
	const want = "dns port=53 name=a.example type=A tcp recursion=false edns=512 " +
		"rcode=NXDOMAIN answer=192.0.2.1 answer_match=^1 min_answers=2"

	expect(t, "identity with all settings", c.String(), want)
	expect(t, "identity with none", DNS{}.String(), "dns")
}

// FuzzCanonicalAnswers checks that the canonical form of a record stays as it is.
func FuzzCanonicalAnswers(f *testing.F) {
	f.Add("MX", "010 Mail.Example")
	f.Add("A", "192.0.2.1")
	f.Add("SOA", "a. b. 1 2 3 4 5")
	f.Fuzz(func(t *testing.T, kind, text string) {
		if dns.TypeOf(kind) == 0 {
			return
		}
		once, err := canonicalAnswer(kind, text)
		if err != nil {
			return
		}
		twice, err := canonicalAnswer(kind, once)
		expect(t, "error for the canonical form", err, nil)
		expect(t, "canonical form of the canonical form", twice, once)
	})
}
