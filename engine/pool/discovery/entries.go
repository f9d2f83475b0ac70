package discovery

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/engine/model"
	"luavs/internal/dns"
	"luavs/internal/textfmt"
)

// maxReasonBytes limits the reason why an entry is skipped.
const maxReasonBytes = 300

var errTooManyEntries = fmt.Errorf("more than %d servers", model.MaxMembers)

// An Entry is an item of a list: a server, or a host name that stands for a server at each of its addresses.
type Entry struct {
	model.DynamicServer

	// Host is the host name. If there is one, Addr has only the port.
	Host string
}

// Entries are a list as it was read, before its host names are resolved.
type Entries struct {
	List []Entry

	// Skipped says why entries were left out, as in [model.Listing].
	Skipped []string

	// Names says how to resolve the host names in List.
	Names Names
}

// Skip notes why the entry at a place such as "entry 3" is left out.
func (e *Entries) Skip(place string, why error) {
	e.Skipped = append(e.Skipped, textfmt.Printable(place+": "+why.Error(), maxReasonBytes))
}

// Strict returns an error for the first entry that was skipped, if there is one.
func (e Entries) Strict() error {
	if len(e.Skipped) > 0 {
		return errors.New(e.Skipped[0])
	}
	return nil
}

// checkLength returns an error if there are more entries, good or bad, than a source may list.
func (e Entries) checkLength() error {
	if len(e.List)+len(e.Skipped) > model.MaxMembers {
		return errTooManyEntries
	}
	return nil
}

// hostName matches a name whose last label begins with a letter, so that a mistyped address is not one.
var hostName = regexp.MustCompile(`^([\w-]+\.)*[A-Za-z][\w-]*\.?$`)

// ParseEntry returns an entry of weight 1 for an address or a host name, with a port or without one.
func ParseEntry(text string) (Entry, error) {
	entry := Entry{DynamicServer: model.DynamicServer{Weight: 1}}
	if addr, err := ParseAddr(text); err == nil {
		entry.Addr = addr
		return entry, nil
	}

	text = strings.TrimSpace(text)
	name, digits, err := net.SplitHostPort(text)
	if err != nil {
		name = text
		digits = "0"
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || !isHostName(name) {
		return entry, fmt.Errorf(`want an address such as "192.168.0.1:80", "[2001:db8::1]:80" or `+
			`"web1.example.org:80", or one without a port, got %.60q`, text)
	}
	entry.Host = name
	entry.SetPort(uint16(port))
	return entry, nil
}

func isHostName(name string) bool {
	_, err := dns.NewName(name)
	return err == nil && hostName.MatchString(name)
}

// SetPort replaces the port.
func (e *Entry) SetPort(port uint16) { e.Addr = netip.AddrPortFrom(e.Addr.Addr(), port) }

// ParseAddr parses an address with a port, or without one. Port 0 is the port of the virtual
// server.
func ParseAddr(text string) (netip.AddrPort, error) {
	text = strings.TrimSpace(text)
	addr, err := netip.ParseAddrPort(text)
	if err != nil {
		var ip netip.Addr
		ip, err = netip.ParseAddr(text)
		addr = netip.AddrPortFrom(ip, 0)
	}
	if err != nil || addr.Addr().Zone() != "" {
		return netip.AddrPort{}, fmt.Errorf(`want an address such as "192.168.0.1:80", "[2001:db8::1]:80" `+
			`or one without a port, got %q: names are not resolved here, but by source.dns`, text)
	}
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), nil
}

// ParseState parses the state of an entry. Without one, or with "active", the server may be in rotation.
func ParseState(text string) (model.AdminKind, error) {
	switch kind := model.AdminKind(strings.ToLower(text)); kind {
	case "", "active":
		return "", nil
	case model.AdminDrain, model.AdminMaintenance:
		return kind, nil
	}
	return "", fmt.Errorf(`want "active", "drain" or "maintenance", got %.20q`, text)
}

// ParseTags parses the tags of an entry, as JSON decodes them: an object of strings, numbers and booleans, or a
// list of names, each of which gets the value true. A tier that is a whole number in a string becomes that number.
func ParseTags(value any) (model.Tags, error) {
	values, err := tagValues(value)
	if err != nil {
		return "", err
	}
	text, _ := values[model.TierTag].(string)
	tier, err := strconv.ParseUint(text, 10, 64)
	if err == nil {
		values[model.TierTag] = tier
	}
	return model.NewTags(values)
}

func tagValues(value any) (map[string]any, error) {
	switch value := value.(type) {
	case nil:
		return nil, nil
	case []any:
		return tagsOfList(value)
	case map[string]any:
		return tagsOfObject(value)
	}
	return nil, fmt.Errorf("want values by name, or a list of names, got %s", show(value))
}

func tagsOfList(list []any) (map[string]any, error) {
	tags := map[string]any{}
	for _, item := range list {
		name, ok := item.(string)
		if !ok {
			return nil, fmt.Errorf("want names in a list, got %s", show(item))
		}
		tags[name] = true
	}
	return tags, nil
}

// tagsOfObject takes the names in alphabetical order, so that its error is the same in each run.
func tagsOfObject(object map[string]any) (map[string]any, error) {
	tags := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch value := object[name].(type) {
		case nil:
			continue
		case string, bool, int, int64, uint64, float64:
			tags[name] = value
		default:
			return nil, fmt.Errorf("%.60q: want a string, a number or a boolean, got %s", name, show(value))
		}
	}
	return tags, nil
}

// show describes a value of a list in a few words, however large it is.
func show(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case []any:
		return "a list"
	case map[string]any:
		return "an object"
	case string:
		return fmt.Sprintf("%.60q", v)
	}
	return fmt.Sprint(value)
}
