package ipvs

import (
	"errors"
	"fmt"
	"sync"
)

// A Client manages IPVS in the network namespace in which it was dialled. Every
// request needs CAP_NET_ADMIN in the initial user namespace. A request fails
// with ErrNoAnswer if the kernel sends nothing for five seconds.
type Client struct {
	proc proc

	// mu is held for a whole exchange, and guards the fields below.
	mu        sync.Mutex
	transport transport
	request   request

	// family is the number of IPVS in generic netlink. It changes when the module is reloaded.
	family uint16

	// knownTunnels is true for each encapsulation that the kernel is known to support.
	knownTunnels [GRE + 1]bool

	// dataDatagrams counts the datagrams of the last answer that had data, and not just a result.
	dataDatagrams int

	// These buffers are reused between requests, and never shrink.
	keyBuffer         []byte
	serviceBuffer     []Entry
	destinationBuffer []DestinationEntry
}

// Dial opens a netlink socket and checks that IPVS can be used; the kernel loads
// its module. It returns ErrUnavailable if the kernel has no IPVS, and
// fs.ErrPermission without CAP_NET_ADMIN.
func Dial() (*Client, error) {
	s, err := openSocket()
	if err != nil {
		return nil, fmt.Errorf("use IPVS: open a netlink socket: %w", err)
	}
	c, err := newClient(s)
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return c, nil
}

func newClient(t transport) (*Client, error) {
	const op = "use IPVS"
	c := &Client{transport: t, proc: openProc("/proc")}
	if _, err := c.resolveFamily(); err != nil {
		return nil, familyError(op, err)
	}
	err := c.call(op, cmdGetInfo, 0, nil, func([]byte) error { return nil })
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Close closes the socket. The IPVS table is unchanged.
func (c *Client) Close() error { return c.transport.close() }

// Services returns all services without their destinations, sorted by key.
func (c *Client) Services() ([]Entry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return listStable(c, "list services", c.serviceQuery())
}

func (c *Client) serviceQuery() query[Entry] {
	return query[Entry]{cmd: cmdGetService, decode: decodeService, compare: compareEntries, buffer: &c.serviceBuffer}
}

// Service returns a service without its destinations, or ErrNoService.
func (c *Client) Service(key ServiceKey) (Entry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.service("get service "+key.String(), key)
}

func (c *Client) service(op string, key ServiceKey) (Entry, error) {
	if f := key.fault(); f != nil {
		return Entry{}, f.error(op)
	}
	entry, err := getValue(c, op, cmdGetService, appendKeyNest(nil, key), decodeService)
	if err != nil {
		return Entry{}, err
	}
	if entry.ServiceKey != key {
		return Entry{}, noAnswerError(op, fmt.Errorf("answered with service %v", entry.ServiceKey))
	}
	return entry, nil
}

// Destinations returns the destinations of a service sorted by address, or
// ErrNoService.
func (c *Client) Destinations(key ServiceKey) ([]DestinationEntry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.destinationsOfExisting(key)
}

// destinationsOfExisting is destinations, but returns ErrNoService for a missing
// service, for which the kernel answers with an empty list.
func (c *Client) destinationsOfExisting(key ServiceKey) ([]DestinationEntry, error) {
	list, err := c.destinations(key)
	if err == nil && len(list) == 0 {
		_, err = c.service("list destinations of service "+key.String(), key)
	}
	return list, err
}

func (c *Client) destinations(key ServiceKey) ([]DestinationEntry, error) {
	if f := key.fault(); f != nil {
		return nil, f.error("list destinations of service " + key.String())
	}
	c.keyBuffer = appendKeyNest(c.keyBuffer[:0], key)
	list, err := listStable(c, "list its destinations", query[DestinationEntry]{
		cmd:     cmdGetDest,
		attrs:   c.keyBuffer,
		decode:  func(body []byte) (DestinationEntry, error) { return decodeDestination(body, key.Family) },
		compare: compareDestinations,
		buffer:  &c.destinationBuffer,
	})
	if err != nil {
		// The key is formatted only here because this runs thousands of times
		// and hardly ever fails.
		return nil, fmt.Errorf("service %v: %w", key, err)
	}
	return list, nil
}

// Flush deletes all services.
func (c *Client) Flush() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.call("delete all services", cmdFlush, 0, nil, rejectData)
}

// Zero resets the counters of the given services and of their destinations.
// Without keys it resets those of all services and the kernel's totals. It stops
// at the first missing service with ErrNoService.
func (c *Client) Zero(keys ...ServiceKey) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(keys) == 0 {
		return c.call("zero all services", cmdZero, 0, nil, rejectData)
	}
	for _, key := range keys {
		op := "zero service " + key.String()
		if f := key.fault(); f != nil {
			return f.error(op)
		}
		if err := c.call(op, cmdZero, 0, appendKeyNest(nil, key), rejectData); err != nil {
			return err
		}
	}
	return nil
}

// Info returns the kernel's version of IPVS and the size of its connection table.
func (c *Client) Info() (Info, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return getValue(c, "get info", cmdGetInfo, nil, decodeInfo)
}

// Timeouts returns the timeouts of connections.
func (c *Client) Timeouts() (Timeouts, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return getValue(c, "get timeouts", cmdGetConfig, nil, decodeTimeouts)
}

// SetTimeouts sets the timeouts that are above zero. Existing connections keep
// theirs until their next change of state.
func (c *Client) SetTimeouts(t Timeouts) error {
	const op = "set timeouts"
	if f := t.fault(); f != nil {
		return f.error(op)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.call(op, cmdSetConfig, 0, appendTimeouts(nil, t), rejectData)
}
