package ipvs

import (
	"net/netip"
	"slices"
	"sync"
	"syscall"
)

// A Memory is a model of the kernel: it has a table and answers requests like IPVS,
// but forwards no packets. It supports IPv6, every scheduler in [Schedulers], the
// persistence engine "sip", and the variables in [Sysctls] with their defaults. It
// counts nothing; SetConnections sets connection counts. Unlike the kernel it does
// not remember the counters of deleted destinations.
type Memory struct {
	mu       sync.Mutex
	services map[ServiceKey]*memoryService
	timeouts Timeouts
	daemons  map[Role]Daemon

	// forwarder decides which destinations are valid.
	forwarder forwarder

	// interfaces has the names of the network interfaces. While it is nil, every name exists.
	interfaces []string

	// sysctls has only the variables that were set.
	sysctls map[string]string
}

// NewMemory returns an empty table.
func NewMemory() *Memory {
	return &Memory{
		services: map[ServiceKey]*memoryService{},
		timeouts: defaultTimeouts(),
		daemons:  map[Role]Daemon{},
		sysctls:  map[string]string{},
	}
}

// AllowMixedFamilies makes the table accept the destinations that [Destination.ValidateForProxy] accepts, so that it can
// stand for a proxy too.
func (m *Memory) AllowMixedFamilies() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.forwarder = byProxy
}

// Close does nothing, and returns nil.
func (m *Memory) Close() error { return nil }

// Services returns all services without their destinations, sorted by key.
func (m *Memory) Services() ([]Entry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var entries []Entry
	for _, s := range m.services {
		entries = append(entries, Entry{Service: s.service})
	}
	slices.SortFunc(entries, compareEntries)
	return entries, nil
}

// Service returns a service without its destinations, or ErrNoService.
func (m *Memory) Service(key ServiceKey) (Entry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, err := m.find("get", key)
	if err != nil {
		return Entry{}, err
	}
	return Entry{Service: s.service}, nil
}

// Destinations returns the destinations of a service sorted by address, or
// ErrNoService.
func (m *Memory) Destinations(key ServiceKey) ([]DestinationEntry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, err := m.find("list destinations of", key)
	if err != nil {
		return nil, err
	}
	return s.list(), nil
}

// find returns a service. The caller holds m.mu.
func (m *Memory) find(verb string, key ServiceKey) (*memoryService, error) {
	op := verb + " service " + key.String()
	if f := key.fault(); f != nil {
		return nil, f.error(op)
	}
	s := m.services[key]
	if s == nil {
		return nil, requestError(op, syscall.ESRCH)
	}
	return s, nil
}

// Table returns the given services, as far as they exist, with their destinations;
// without keys it returns all services. The result is sorted.
func (m *Memory) Table(keys ...ServiceKey) (Table, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := validateKeys(keys); err != nil {
		return nil, err
	}
	var t Table
	for _, s := range m.selected(keys) {
		t = append(t, Entry{Service: s.service, Destinations: s.list()})
	}
	slices.SortFunc(t, compareEntries)
	return t, nil
}

// selected returns the services with the keys, or all without keys. The caller
// holds m.mu.
func (m *Memory) selected(keys []ServiceKey) map[ServiceKey]*memoryService {
	if len(keys) == 0 {
		return m.services
	}
	some := make(map[ServiceKey]*memoryService, len(keys))
	for _, key := range keys {
		if s := m.services[key]; s != nil {
			some[key] = s
		}
	}
	return some
}

// String returns the table in the format of [Table.String].
func (m *Memory) String() string {
	t, _ := m.Table()
	return t.String()
}

// Flush deletes all services.
func (m *Memory) Flush() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.services)
	return nil
}

// Zero only checks that the services exist, because a Memory counts nothing. It
// returns ErrNoService for the first missing one.
func (m *Memory) Zero(keys ...ServiceKey) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, key := range keys {
		if _, err := m.find("zero", key); err != nil {
			return err
		}
	}
	return nil
}

// SetConnections sets the connection counts of a destination, which traffic changes
// in the kernel.
func (m *Memory) SetConnections(key ServiceKey, addr netip.AddrPort, active, inactive uint32) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, err := m.find("set connections in", key)
	if err != nil {
		return err
	}
	at, found := s.search(addr)
	if !found {
		change := Change{Op: SetDestination, Service: s.service, Destination: Destination{Addr: addr}}
		return changeError(change, syscall.ENOENT)
	}
	s.destinations[at].active = active
	s.destinations[at].inactive = inactive
	return nil
}

// Apply makes the changes in order. A change that fails does not stop the later
// ones. Apply returns nil if all were made; otherwise a list as long as changes,
// with nil for each change that was made.
func (m *Memory) Apply(changes []Change) []error { return ApplyEach(changes, m.applyOne) }

// ApplyEach makes the changes in order with apply, and returns what Apply of a
// [Client] or a [Memory] would.
func ApplyEach(changes []Change, apply func(Change) error) []error {
	var errs []error
	for i, c := range changes {
		err := apply(c)
		if err == nil {
			continue
		}
		if errs == nil {
			errs = make([]error, len(changes))
		}
		errs[i] = err
	}
	return errs
}

func (m *Memory) applyOne(c Change) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f := c.fault(m.forwarder); f != nil {
		return f.error(c.String())
	}
	errno := m.change(c)
	if errno != 0 {
		return changeError(c, errno)
	}
	return nil
}

// change makes a change and returns 0 or an errno. It checks in the kernel's order:
// the service, its scheduler, the destination.
func (m *Memory) change(c Change) syscall.Errno {
	s := m.services[c.Service.ServiceKey]
	switch {
	case c.Op == AddService && s != nil:
		return syscall.EEXIST
	case c.Op == AddService:
		return m.addService(c.Service)
	case s == nil:
		return syscall.ESRCH
	case c.Op == SetService:
		return s.set(c.Service)
	case c.Op == DelService:
		delete(m.services, c.Service.ServiceKey)
		return 0
	}
	mixesFamilies := c.Op.writesDestination() && FamilyOf(c.Destination.Addr.Addr()) != s.service.Family
	if mixesFamilies && len(m.daemons) > 0 {
		// The sync protocol does not support mixed families.
		return syscall.EINVAL
	}
	return s.changeDestination(c.Op, c.Destination)
}

func (m *Memory) addService(s Service) syscall.Errno {
	added := &memoryService{}
	errno := added.set(s)
	if errno != 0 {
		return errno
	}
	m.services[s.ServiceKey] = added
	return 0
}

// A memoryService is a service in a [Memory], whose lock guards it.
type memoryService struct {
	service      Service
	destinations []memoryDestination // sorted by address
}

// memoryDestination is smaller than a DestinationEntry, because a Memory has no
// statistics.
type memoryDestination struct {
	Destination
	active, inactive uint32
}

func (s *memoryService) list() []DestinationEntry {
	if len(s.destinations) == 0 {
		return nil
	}
	list := make([]DestinationEntry, len(s.destinations))
	for i, d := range s.destinations {
		list[i] = DestinationEntry{Destination: d.Destination, Active: d.active, Inactive: d.inactive}
	}
	return list
}

// search returns the index of the destination with the address, or where to insert
// it.
func (s *memoryService) search(addr netip.AddrPort) (at int, found bool) {
	// Destinations are usually added in order, and then need no search.
	count := len(s.destinations)
	if count == 0 || s.destinations[count-1].Addr.Compare(addr) < 0 {
		return count, false
	}
	return slices.BinarySearchFunc(s.destinations, addr, func(d memoryDestination, addr netip.AddrPort) int {
		return d.Addr.Compare(addr)
	})
}

// set replaces all fields, like the kernel.
func (s *memoryService) set(to Service) syscall.Errno {
	isKnownScheduler := to.Scheduler == "none" || slices.Contains(schedulers, to.Scheduler)
	isKnownEngine := to.PE == "" || to.PE == "sip"
	if !isKnownScheduler || !isKnownEngine {
		return syscall.ENOENT
	}
	to.Netmask = normalizeMask(to.Netmask)
	s.service = to
	return 0
}

// changeDestination adds, sets or deletes a destination, and returns 0 or the kernel's errno.
func (s *memoryService) changeDestination(op Op, d Destination) syscall.Errno {
	at, found := s.search(d.Addr)
	switch {
	case op == AddDestination && found:
		return syscall.EEXIST
	case op == AddDestination && d.Addr.Addr().IsLinkLocalUnicast() && d.Addr.Addr().Is6():
		return syscall.EINVAL
	case op == AddDestination:
		s.destinations = slices.Insert(s.destinations, at, memoryDestination{Destination: d})
	case !found:
		return syscall.ENOENT
	case op == SetDestination:
		s.destinations[at].Destination = d
	default:
		s.destinations = slices.Delete(s.destinations, at, at+1)
	}
	return 0
}

// mixesFamilies reports whether a destination has another family than the service.
// The sync protocol does not support such connections.
func (s *memoryService) mixesFamilies() bool {
	for _, d := range s.destinations {
		if FamilyOf(d.Addr.Addr()) != s.service.Family {
			return true
		}
	}
	return false
}
