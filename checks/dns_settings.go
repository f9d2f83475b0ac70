package checks

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/internal/dns"
)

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
