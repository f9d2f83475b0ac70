package ipvs

import (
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
	for _, key := range keys {
		if f := key.fault(); f != nil {
			return nil, f.error("get service " + key.String())
		}
	}
	if len(keys) == 0 || len(keys) > maxSingleReads {
		return c.readAll(keys)
	}
	return c.readSome(keys)
}

// maxSingleReads is the number of services up to which one request for each is
// faster than a list of a table with thousands.
const maxSingleReads = 64

// readSome reads one service after the other.
func (c *Client) readSome(keys []ServiceKey) (Table, error) {
	var t Table
	for i, key := range keys {
		if e, ok := c.readAtOnce(key); ok {
			t = append(slices.Grow(t, len(keys)-i), e)
			continue
		}
		e, err := c.service("get service "+key.String(), key)
		if err == nil {
			e.Destinations, err = c.destinationsOfExisting(key)
		}
		if errors.Is(err, ErrNoService) {
			continue
		}
		if err != nil {
			return nil, err
		}
		t = append(t, e)
	}
	return t, nil
}

// readAtOnce asks for a service and its destinations in one datagram, which halves the system calls of a resync.
// It reports false after anything unusual, also for a list that is empty or too long to be consistent.
func (c *Client) readAtOnce(key ServiceKey) (e Entry, ok bool) {
	c.seq += 2
	c.request = appendKeyNest(openMessage(c.request[:0], c.family, 0, c.seq-1, cmdGetService), key)
	closeMessage(c.request, 0)
	second := len(c.request)
	c.request = appendKeyNest(openMessage(c.request, c.family, flagDump|flagAck, c.seq, cmdGetDest), key)
	closeMessage(c.request, second)
	list := c.destinationBuffer[:0]
	err := c.exchange(c.request, c.seq-1, c.seq, func(m message) error {
		if m.flags&flagInterrupt != 0 {
			return errInterrupted
		}
		if m.ends() {
			if errno, err := m.errno(); err != nil || errno != 0 {
				return errInterrupted
			}
			return nil
		}
		body, err := m.attributes(c.family)
		if err == nil && m.seq == c.seq {
			list = append(list, DestinationEntry{})
			list[len(list)-1], err = decodeDestination(body, key.Family)
		} else if err == nil {
			e, err = decodeService(body)
		}
		return err
	})
	c.destinationBuffer = list
	slices.SortFunc(list, compareDestinations)
	e.Destinations = slices.Clone(list)
	return e, err == nil && e.ServiceKey == key && len(list) > 0 && c.datagrams == 2
}

// readAll lists the services and reads their destinations, until a second list
// has the same services.
func (c *Client) readAll(keys []ServiceKey) (Table, error) {
	const op = "list services"
	destinations := map[ServiceKey][]DestinationEntry{}
	before, err := c.listServices(op, keys)
	for range dumpAttempts {
		if err == nil {
			err = c.readMissing(before, destinations)
		}
		if err != nil {
			return nil, err
		}
		var after Table
		after, err = c.listServices(op, keys)
		if err == nil && sameKeys(before, after, compareEntries) {
			for i := range after {
				after[i].Destinations = destinations[after[i].ServiceKey]
			}
			return after, nil
		}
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
