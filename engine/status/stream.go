package status

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/netip"
	"slices"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A Stream is a status whose policies have no services yet: these are read one after the other.
type Stream struct {
	Status

	// Services returns the services of one of the policies. An error ends the sequence. The test may be nil.
	Services func(policy string, suffices OutlineTest) iter.Seq2[ServiceStatus, error]
}

// StreamOf returns a status that is complete as a stream.
func StreamOf(all Status) Stream {
	s, services := Stream{Status: all}, map[string][]ServiceStatus{}
	s.Policies = slices.Clone(all.Policies)
	for i, p := range s.Policies {
		services[p.Name], s.Policies[i].Services = p.Services, []ServiceStatus{}
	}
	s.Services = func(policy string, _ OutlineTest) iter.Seq2[ServiceStatus, error] {
		return func(yield func(ServiceStatus, error) bool) {
			for _, service := range services[policy] {
				if !yield(service, nil) {
					return
				}
			}
		}
	}
	return s
}

// With returns a stream whose services have passed edit. It leaves out those for which edit returns false.
func (s Stream) With(edit func(*ServiceStatus) bool) Stream {
	return Stream{s.Status, func(policy string, suffices OutlineTest) iter.Seq2[ServiceStatus, error] {
		return func(yield func(ServiceStatus, error) bool) {
			for service, err := range s.Services(policy, suffices) {
				isIncluded := err != nil || edit(&service)
				if isIncluded && !yield(service, err) {
					return
				}
			}
		}
	}}
}

// Each calls f for each service, with its policy in s.Policies.
func (s Stream) Each(f func(*PolicyStatus, ServiceStatus)) error {
	for i := range s.Policies {
		for service, err := range s.Services(s.Policies[i].Name, nil) {
			if err != nil {
				return err
			}
			f(&s.Policies[i], service)
		}
	}
	return nil
}

// Collect returns the complete status.
func (s Stream) Collect() (Status, error) {
	s.Policies = slices.Clone(s.Policies)
	return s.Status, s.Each(func(p *PolicyStatus, service ServiceStatus) { p.Services = append(p.Services, service) })
}

// WriteJSON writes the complete status, one service at a time.
func (s Stream) WriteJSON(to io.Writer) error {
	head, err := json.Marshal(s.Status)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(to, 32<<10)
	encoder := json.NewEncoder(oneLine{w})
	// No text of a user can look like this, because its quotes are escaped. Findings have the same key, but
	// follow the policies.
	for i, part := range bytes.SplitAfterN(head, []byte(`"services":[`), len(s.Policies)+1) {
		w.Write(part)
		if i == len(s.Policies) {
			break
		}
		separator := ""
		for service, err := range s.Services(s.Policies[i].Name, nil) {
			w.WriteString(separator)
			if err == nil {
				err = encoder.Encode(&service)
			}
			separator = ","
			if err != nil {
				return err
			}
		}
	}
	w.WriteByte('\n')
	return w.Flush()
}

// oneLine drops the line end that an encoder adds to each value.
type oneLine struct{ io.Writer }

func (w oneLine) Write(value []byte) (int, error) {
	_, err := w.Writer.Write(bytes.TrimSuffix(value, []byte("\n")))
	return len(value), err
}

// ReadJSON reads a status. It decodes each service as it arrives, while the daemon makes the next ones;
// package json would wait for the end, and hold all of the text.
func ReadJSON(r io.Reader) (s Status, err error) {
	d := json.NewDecoder(r)
	s.Policies, err = readObject(d, &s, "policies", func(p *PolicyStatus) (err error) {
		p.Services, err = readObject(d, p, "services", func(s *ServiceStatus) error { return d.Decode(s) })
		return err
	})
	return s, err
}

// readObject decodes an object into others, but for one list, whose elements it reads one by one.
func readObject[T any](d *json.Decoder, others any, listName string, read func(*T) error) (list []T, err error) {
	fields := map[string]*json.RawMessage{}
	err = readEach(d, '{', func() error {
		token, err := d.Token()
		if err != nil {
			return err
		}
		if name, _ := token.(string); name != listName {
			fields[name] = new(json.RawMessage)
			return d.Decode(fields[name])
		}
		list = []T{}
		return readEach(d, '[', func() error {
			list = append(list, *new(T))
			return read(&list[len(list)-1])
		})
	})
	if err != nil {
		return nil, err
	}
	text, _ := json.Marshal(fields) // they were valid
	return list, json.Unmarshal(text, others)
}

// readEach calls read for each element of an object or a list. Null has none.
func readEach(d *json.Decoder, opening json.Delim, read func() error) error {
	token, err := d.Token()
	if err != nil || token == nil {
		return err
	}
	if token != opening {
		return fmt.Errorf("want %v at byte %d", opening, d.InputOffset())
	}
	for d.More() {
		if err := read(); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

// A ServerOutline is a server of a plain virtual server. That is one without any problem, whose rotation has exactly
// its servers, all of which pass their checks. Most virtual servers of a large site are plain, and the outlines of their
// servers are enough to count them.
type ServerOutline struct {
	Name   string
	Addr   netip.AddrPort
	Active uint32
}

// CountActive takes the active connections of servers from the entry of their virtual server, which may be nil.
func CountActive(servers []ServerOutline, entry *ipvs.Entry) {
	for i, srv := range servers {
		if d := plan.DestinationAt(entry, srv.Addr); d != nil {
			servers[i].Active = d.Active
		}
	}
}

// An OutlineTest reports whether a reader can do with the outline of a plain virtual server. The reading has only what
// a row of a display shows. The test runs in the loop of the policy, so it must be quick.
type OutlineTest func(*Reading) bool

// Outlining returns a stream whose services may have [ServiceStatus.Outline] if they pass a test.
func (s Stream) Outlining(suffices OutlineTest) Stream {
	return Stream{s.Status, func(policy string, _ OutlineTest) iter.Seq2[ServiceStatus, error] {
		return s.Services(policy, suffices)
	}}
}
