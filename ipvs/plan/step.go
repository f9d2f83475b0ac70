package plan

import (
	"fmt"
	"strings"

	"luavs/ipvs"
)

// A Step is one change of a plan, with what it replaces.
type Step struct {
	ipvs.Change
	Was ipvs.Change // of a changed service or destination: the old values

	// Path is true for the private service of a check path; see [Check.ViaService].
	Path bool
}

// String returns the step as a line: "+", "~" or "-", the service, and what changes.
func (s Step) String() string {
	if s.Path {
		return s.text() + ", check path"
	}
	return s.text()
}

func (s Step) text() string {
	key := s.Service.ServiceKey
	switch s.Op {
	case ipvs.AddService:
		return fmt.Sprintf("+ %v %s", key, describe(s.Service))
	case ipvs.SetService:
		return fmt.Sprintf("~ %v %s (was %s)", key, describe(s.Service), describe(s.Was.Service))
	case ipvs.DelService:
		return fmt.Sprintf("- %v", key)
	case ipvs.AddDestination:
		return fmt.Sprintf("+ %v -> %v %s", key, s.Destination.Addr, describeDestination(s.Destination))
	case ipvs.SetDestination:
		return fmt.Sprintf("~ %v -> %v %s (was %s)", key, s.Destination.Addr,
			describeDestination(s.Destination), describeDestination(s.Was.Destination))
	}
	return fmt.Sprintf("- %v -> %v", key, s.Destination.Addr)
}

// addsCapacity reports whether a step adds a server or raises a weight.
func (s Step) addsCapacity() bool {
	switch s.Op {
	case ipvs.AddService:
		return true
	case ipvs.AddDestination, ipvs.SetDestination:
		return s.Destination.Weight > s.Was.Destination.Weight
	}
	return false
}

// RemovesCapacity reports whether a step removes a server or lowers a weight.
func (s Step) RemovesCapacity() bool {
	switch s.Op {
	case ipvs.DelService, ipvs.DelDestination:
		return true
	case ipvs.SetDestination:
		return s.Destination.Weight < s.Was.Destination.Weight
	}
	return false
}

// StepChanges returns the changes of some steps.
func StepChanges(steps []Step) []ipvs.Change {
	changes := make([]ipvs.Change, len(steps))
	for i, s := range steps {
		changes[i] = s.Change
	}
	return changes
}

// StepLines returns some steps as text.
func StepLines(steps []Step) []string {
	lines := make([]string, len(steps))
	for i, s := range steps {
		lines[i] = s.String()
	}
	return lines
}

// describe returns the settings of a service that differ from the defaults, and its scheduler.
func describe(s ipvs.Service) string {
	words := []string{s.Scheduler}
	if s.SchedFlags != 0 {
		words = append(words, "flags "+strings.Join(s.SchedFlags.Names(s.Scheduler), ","))
	}
	if s.Persistence > 0 {
		words = append(words, fmt.Sprintf("persistence %v", s.Persistence))
	}
	if s.Netmask.IsValid() {
		words = append(words, fmt.Sprintf("netmask %v", s.Netmask))
	}
	if s.OnePacket {
		words = append(words, "one-packet")
	}
	if s.PE != "" {
		words = append(words, "pe "+s.PE)
	}
	if s.ProxyProtocol != ipvs.ProxyProtocolDefault {
		words = append(words, "proxy-protocol "+s.ProxyProtocol.String())
	}
	if s.LogConnections {
		words = append(words, "log-connections")
	}
	return strings.Join(words, " ")
}

func describeDestination(d ipvs.Destination) string {
	words := []string{d.Forward.String(), fmt.Sprintf("weight %d", d.Weight)}
	if d.UpperThreshold > 0 {
		words = append(words, fmt.Sprintf("thresholds %d/%d", d.UpperThreshold, d.LowerThreshold))
	}
	if e := d.Encapsulation; e != (ipvs.Encapsulation{}) {
		words = append(words, fmt.Sprintf("tunnel type %v port %d flags %d", e.Type, e.Port, e.Flags))
	}
	return strings.Join(words, " ")
}
