package ipvs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Table returns the given services, as far as they exist, with their
// destinations; without keys it returns all services. The result is sorted.
//
// Other programs may change the table meanwhile. Everything in the result existed
// at some moment during the call, but not necessarily at the same one: see the
// package documentation. A table that keeps changing is an error.
func (c *Client) Table(keys ...ServiceKey) (Table, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	keys = slices.Compact(slices.SortedFunc(slices.Values(keys), ServiceKey.Compare))
	if err := validateKeys(keys); err != nil {
		return nil, err
	}
	if len(keys) == 0 || len(keys) > maxSingleReads {
		return c.readAll(keys)
	}
	return c.readSome(keys)
}

// maxSingleReads is the number of services up to which one request for each is
// faster than a list of a table with thousands.
const maxSingleReads = 64

// readSome reads one service after the other, and leaves out those that do not exist.
func (c *Client) readSome(keys []ServiceKey) (Table, error) {
	var table Table
	for i, key := range keys {
		entry, err := c.readEntry(key)
		if errors.Is(err, ErrNoService) {
			continue
		}
		if err != nil {
			return nil, err
		}
		table = slices.Grow(table, len(keys)-i)
		table = append(table, entry)
	}
	return table, nil
}

// readEntry returns a service with its destinations, or ErrNoService.
func (c *Client) readEntry(key ServiceKey) (Entry, error) {
	entry, ok := c.readInOneExchange(key)
	if ok {
		return entry, nil
	}
	entry, err := c.service("get service "+key.String(), key)
	if err != nil {
		return Entry{}, err
	}
	entry.Destinations, err = c.destinationsOfExisting(key)
	return entry, err
}

// readInOneExchange requests a service and its destinations in one datagram, which halves the system calls of a
// resync. It reports false after any failure, and if the answer may not show the service as it was at one moment.
func (c *Client) readInOneExchange(key ServiceKey) (entry Entry, ok bool) {
	c.keyBuffer = appendKeyNest(c.keyBuffer[:0], key)
	c.request.reset()
	c.request.addCommand(c.family, 0, cmdGetService, c.keyBuffer)
	c.request.addCommand(c.family, flagDump|flagAck, cmdGetDest, c.keyBuffer)

	c.destinationBuffer = c.destinationBuffer[:0]
	err := c.exchange(func(m message) error { return c.readEntryPart(m, key.Family, &entry) })
	if err != nil || entry.ServiceKey != key {
		return Entry{}, false
	}

	// The service takes one datagram. Its list is only consistent if that takes one, too; see listOnce.
	const consistentDatagrams = 2
	mayBeDeleted := len(c.destinationBuffer) == 0
	if mayBeDeleted || c.dataDatagrams != consistentDatagrams {
		return Entry{}, false
	}
	entry.Destinations = slices.Clone(c.destinationBuffer)
	slices.SortFunc(entry.Destinations, compareDestinations)
	return entry, true
}

// readEntryPart handles a message for readInOneExchange. It stores the service in entry, and a destination in the
// client's buffer.
func (c *Client) readEntryPart(m message, family Family, entry *Entry) error {
	if m.isInterrupted() {
		return errInterrupted
	}
	if m.isFinal() {
		errno, err := m.errno()
		if errno != 0 {
			return errno
		}
		return err
	}
	body, err := m.attributes(c.family)
	if err != nil {
		return err
	}
	if m.seq == c.request.first {
		*entry, err = decodeService(body)
		return err
	}
	destination, err := decodeDestination(body, family)
	c.destinationBuffer = append(c.destinationBuffer, destination)
	return err
}

// readAll lists the services and reads their destinations, until a second list
// has the same services.
func (c *Client) readAll(keys []ServiceKey) (Table, error) {
	const op = "list services"
	before, err := c.listServices(op, keys)
	if err != nil {
		return nil, err
	}
	destinations := map[ServiceKey][]DestinationEntry{}
	for range dumpAttempts {
		if err := c.readMissing(before, destinations); err != nil {
			return nil, err
		}
		after, err := c.listServices(op, keys)
		if err != nil {
			return nil, err
		}
		if sameKeys(before, after, compareEntries) {
			for i := range after {
				after[i].Destinations = destinations[after[i].ServiceKey]
			}
			return after, nil
		}
		// A service that has disappeared may return with other destinations.
		maps.DeleteFunc(destinations, func(k ServiceKey, _ []DestinationEntry) bool { return !after.has(k) })
		before = after
	}
	return nil, fmt.Errorf("%s: %w", op, errInterrupted)
}

// listServices lists the services with the keys, or all.
func (c *Client) listServices(op string, keys []ServiceKey) (Table, error) {
	list, _, err := listOnce(c, op, c.serviceQuery())
	list = slices.Clone(list)
	if len(keys) > 0 {
		list = slices.DeleteFunc(list, func(e Entry) bool {
			_, found := slices.BinarySearchFunc(keys, e.ServiceKey, ServiceKey.Compare)
			return !found
		})
	}
	return list, err
}

// has reports whether the sorted table has the service.
func (t Table) has(k ServiceKey) bool {
	_, found := slices.BinarySearchFunc(t, k, func(e Entry, k ServiceKey) int { return e.Compare(k) })
	return found
}

// readMissing reads the destinations of the services that are not in known.
func (c *Client) readMissing(services Table, known map[ServiceKey][]DestinationEntry) error {
	for _, s := range services {
		if _, done := known[s.ServiceKey]; done {
			continue
		}
		list, err := c.destinations(s.ServiceKey)
		if err != nil {
			return err
		}
		known[s.ServiceKey] = list
	}
	return nil
}

// A listedDestination is a destination with its place in the kernel's answer.
type listedDestination struct {
	DestinationEntry
	place int
}

// InsertionOrder returns the destinations of a service in the order in which they
// were added, or none if the service does not exist. The schedulers sh, mh and dh
// fill their hash tables in that order.
func (c *Client) InsertionOrder(key ServiceKey) ([]DestinationEntry, error) {
	op := "list destinations of service " + key.String()
	if f := key.fault(); f != nil {
		return nil, f.error(op)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	place := 0
	listed, err := listStable(c, op, query[listedDestination]{
		cmd:   cmdGetDest,
		attrs: appendKeyNest(nil, key),
		decode: func(body []byte) (listedDestination, error) {
			d, err := decodeDestination(body, key.Family)
			place++
			return listedDestination{d, place}, err
		},
		compare: func(a, b listedDestination) int { return a.Addr.Compare(b.Addr) },
		buffer:  new([]listedDestination),
	})
	if err != nil {
		return nil, err
	}
	// The kernel lists the newest destination first.
	slices.SortFunc(listed, func(a, b listedDestination) int { return cmp.Compare(b.place, a.place) })
	all := make([]DestinationEntry, len(listed))
	for i, d := range listed {
		all[i] = d.DestinationEntry
	}
	return all, nil
}
