package status

import (
	"encoding/json"
	"fmt"
	"io"
)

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
