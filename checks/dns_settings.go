package checks

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/checks/check"
	"luavs/checks/dns"
)

// answerForm returns the words that a record of this type consists of: n for a name, d
// for a number. It is empty for types that are no list of words.
func answerForm(kind string) string {
	switch kind {
	case "CNAME", "NS", "PTR":
		return "n"
	case "MX":
		return "dn"
	case "SOA":
		return "nnddddd"
	case "SRV":
		return "dddn"
	}
	return ""
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that
// begins with the name of the setting in a policy.
//
// An answer is written as in a zone file. It is an address for A and AAAA; a name for
// CNAME, NS and PTR; "PREFERENCE NAME" for MX; "PRIORITY WEIGHT PORT NAME" for SRV;
// "PRIMARY MAILBOX SERIAL REFRESH RETRY EXPIRE MINIMUM" for SOA; and the text, with its
// strings joined, for TXT. Names are complete, with or without their last dot.
func (c DNS) Mistakes() error {
	_, err := dnsName(c.Name)
	known := dns.TypeOf(c.typeName()) != 0
	errs := []error{
		c.Route.Mistakes(),
		c.Proxy.Mistake(),
		check.MistakeUnless(c.Proxy == "" || c.TCP, `proxy_protocol: needs transport = "tcp"`),
		check.MistakeUnless(err == nil, "name %q: %w", c.Name, err),
		check.MistakeUnless(known, "type %q: want one of %s", c.Type, strings.Join(dns.Types(), ", ")),
		check.MistakeUnless(c.EDNS == 0 || c.EDNS == -1 || c.EDNS >= 512 && c.EDNS <= 65535, "edns %d: want 512 to 65535 bytes", c.EDNS),
		check.MistakeUnless(c.MinAnswers >= 0, "min_answers %d: want 0 or more", c.MinAnswers),
	}
	for _, code := range c.Codes {
		errs = append(errs, check.MistakeUnless(slices.Contains(dns.Codes(), strings.ToUpper(code)), "rcode %q: want one of %s", code, strings.Join(dns.Codes(), ", ")))
	}
	for _, text := range c.Answers {
		_, err := canonicalAnswer(c.typeName(), text)
		errs = append(errs, check.MistakeUnless(err == nil || !known, "answer %q: %w", text, err))
	}
	return errors.Join(errs...)
}

// dnsName returns the name in text, or the root if it is empty.
func dnsName(text string) (dnsmessage.Name, error) { return dns.NewName(cmp.Or(text, ".")) }

// canonicalAnswer returns a wanted record as [recordText] writes it.
func canonicalAnswer(kind, text string) (string, error) {
	fields := strings.Fields(text)
	switch kind {
	case "TXT":
		return text, nil
	case "A", "AAAA":
		addr, err := netip.ParseAddr(text)
		if err != nil || addr.Zone() != "" || addr.Is4() != (kind == "A") {
			return "", fmt.Errorf("want an address of type %s", kind)
		}
		return addr.String(), nil
	}
	form := answerForm(kind)
	if len(fields) != len(form) {
		return "", fmt.Errorf("want %d words for %s", len(form), kind)
	}
	for i, field := range fields {
		if form[i] == 'n' {
			name, err := dnsName(field)
			if err != nil {
				return "", err
			}
			fields[i] = strings.ToLower(name.String())
		} else if n, err := strconv.ParseUint(field, 10, 32); err != nil {
			return "", fmt.Errorf("%q: want an integer", field)
		} else {
			fields[i] = strconv.FormatUint(n, 10)
		}
	}
	return strings.Join(fields, " "), nil
}

func addrText(ip []byte) string {
	addr, _ := netip.AddrFromSlice(ip)
	return addr.String()
}
