package checks

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"luavs/internal/dns"
)

// recordText returns the data of a record as in a zone file, with names in lower case and with their last dot.
func recordText(r dns.Record) string {
	host := strings.ToLower(string(r.Host))
	switch r.Type {
	case dns.A, dns.AAAA:
		return r.Addr.String()
	case dns.TXT:
		return r.Text
	case dns.MX:
		return fmt.Sprintf("%d %s", r.Priority, host)
	case dns.SRV:
		return fmt.Sprintf("%d %d %d %s", r.Priority, r.Weight, r.Port, host)
	case dns.SOA:
		mailbox := strings.ToLower(string(r.Mailbox))
		return fmt.Sprintf("%s %s %d %d %d %d %d", host, mailbox, r.Serial, r.Refresh, r.Retry, r.Expire, r.Minimum)
	}
	return host
}

// A fieldParser validates one field of a record, and returns it as [recordText] writes it.
type fieldParser func(text string) (string, error)

// recordFields lists the fields of those types of records that consist of names and numbers.
var recordFields = map[string][]fieldParser{
	"CNAME": {nameField},
	"NS":    {nameField},
	"PTR":   {nameField},
	"MX":    {numberField, nameField},
	"SOA":   {nameField, nameField, numberField, numberField, numberField, numberField, numberField},
	"SRV":   {numberField, numberField, numberField, nameField},
}

// canonicalAnswer returns a wanted record as [recordText] writes it, so that the two can be compared.
func canonicalAnswer(kind, text string) (string, error) {
	switch kind {
	case "TXT":
		return text, nil
	case "A", "AAAA":
		return canonicalAddress(kind, text)
	}

	parsers := recordFields[kind]
	fields := strings.Fields(text)
	if len(fields) != len(parsers) {
		return "", fmt.Errorf("want %d words for %s", len(parsers), kind)
	}
	for i, parse := range parsers {
		field, err := parse(fields[i])
		if err != nil {
			return "", err
		}
		fields[i] = field
	}
	return strings.Join(fields, " "), nil
}

func canonicalAddress(kind, text string) (string, error) {
	wantsIPv4 := kind == "A"
	addr, err := netip.ParseAddr(text)
	if err != nil || addr.Zone() != "" || addr.Is4() != wantsIPv4 {
		return "", fmt.Errorf("want an address of type %s", kind)
	}
	return addr.String(), nil
}

func nameField(text string) (string, error) {
	name, err := dnsName(text)
	if err != nil {
		return "", err
	}
	return strings.ToLower(string(name)), nil
}

func numberField(text string) (string, error) {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return "", fmt.Errorf("%q: want an integer", text)
	}
	return strconv.FormatUint(n, 10), nil
}
