package dns

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	miekg "github.com/miekg/dns"
)

// A Type is a type of records.
type Type uint16

// The known types of records.
const (
	A     = Type(miekg.TypeA)
	AAAA  = Type(miekg.TypeAAAA)
	CNAME = Type(miekg.TypeCNAME)
	MX    = Type(miekg.TypeMX)
	NS    = Type(miekg.TypeNS)
	PTR   = Type(miekg.TypePTR)
	SOA   = Type(miekg.TypeSOA)
	SRV   = Type(miekg.TypeSRV)
	TXT   = Type(miekg.TypeTXT)
)

// types are the known types, sorted by name.
var types = []Type{A, AAAA, CNAME, MX, NS, PTR, SOA, SRV, TXT}

// Types returns the names of the known types, sorted.
func Types() (names []string) {
	for _, t := range types {
		names = append(names, miekg.Type(t).String())
	}
	return names
}

// TypeOf returns the type with a name such as "AAAA", or 0 if [Types] does not have it.
func TypeOf(name string) Type {
	kind := Type(miekg.StringToType[name])
	if !slices.Contains(types, kind) {
		return 0
	}
	return kind
}

// lastNamedCode is the highest response code that gets a name. The library calls 16 BADSIG, although a query
// without a signature can only get BADVERS.
const lastNamedCode = miekg.RcodeNotZone

// Codes returns the names of response codes, by number from 0.
func Codes() (names []string) {
	for code := range lastNamedCode + 1 {
		names = append(names, CodeName(code))
	}
	return names
}

// CodeName returns the name of a code, or its number if it has no name here.
func CodeName(code int) string {
	if code > lastNamedCode {
		return strconv.Itoa(code)
	}
	return miekg.RcodeToString[code]
}

// A Name is a complete domain name, with its last dot.
type Name string

// NewName returns a complete name for a query; text need not end with a dot, and "." is
// the root. Labels have 1 to 63 visible ASCII characters, all together at most 253 (RFC
// 1035, 2.3.4). There are no escapes.
func NewName(text string) (Name, error) {
	if text == "." {
		return ".", nil
	}
	text = strings.TrimSuffix(text, ".")
	if len(text) > 253 {
		return "", errors.New("want at most 253 characters")
	}
	for label := range strings.SplitSeq(text, ".") {
		if label == "" || len(label) > 63 || strings.ContainsFunc(label, isInvisible) {
			return "", fmt.Errorf("label %q: want 1 to 63 visible characters", label)
		}
	}
	return Name(text + "."), nil
}

func isInvisible(r rune) bool { return r <= ' ' || r >= 0x7f }

// Reverse returns the name whose PTR records have the names of an address.
func Reverse(ip netip.Addr) string {
	name, _ := miekg.ReverseAddr(ip.WithZone("").String()) // It fails only for the zero Addr.
	return name
}
