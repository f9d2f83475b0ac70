package status

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"iter"
	"slices"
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
