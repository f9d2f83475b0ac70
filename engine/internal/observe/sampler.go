package observe

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"luavs/engine/plan"
	"luavs/ipvs"
)

const (
	// A service is busy for so long after it had an active connection, or so many that have just ended.
	busyFor     = time.Minute
	minInactive = 10

	// To ask the kernel for one service costs about as much as byNameCost services in a reading of the whole table.
	// Beyond maxByName services, [ipvs.Client.Table] lists the whole table anyway.
	byNameCost = 20
	maxByName  = 64
)

// A loadReader is a kernel that forwards packets, and has a cheap way to count the connections of its whole table.
type loadReader interface {
	Loads(visit func(ipvs.Load)) error
}

// A sampler counts the connections of the observed services, as often as its share of the CPU allows. If few of them
// are busy, it reads those alone between two readings of the whole table, so that idle ones do not delay them.
type sampler struct {
	kernel   plan.Kernel
	services map[ipvs.ServiceKey]*watched
	lastRead time.Time

	// The last reading of the whole table has set these.
	needed    needs
	busy      []ipvs.ServiceKey
	tableSize int // in services, observed or not
	wholeDue  time.Time

	whole, byName pace
}

type watched struct {
	detector
	loads     []ipvs.Load // at the last reading
	busyUntil time.Time
}

// A reading is what a sampler has found.
type reading struct {
	signals []Signal
	gap     time.Duration // for which busy services were not read
	pause   time.Duration // until the next reading
	err     error
}

// follow replaces the observed services.
func (s *sampler) follow(keys iter.Seq[ipvs.ServiceKey]) {
	old := s.services
	s.services = map[ipvs.ServiceKey]*watched{}
	for key := range keys {
		s.services[key] = cmp.Or(old[key], &watched{})
	}
	s.busy = slices.DeleteFunc(s.busy, func(key ipvs.ServiceKey) bool { return s.services[key] == nil })
}

// read takes the reading that is due.
func (s *sampler) read() (r reading) {
	began := time.Now()
	if len(s.busy) > 0 {
		r.gap = began.Sub(s.lastRead)
	}
	s.lastRead = began
	if s.readsByName() && began.Before(s.wholeDue) {
		r.signals, r.err = s.readBusy(began)
	} else {
		r.signals, r.err = s.readWhole(began)
	}
	r.pause = time.Until(s.wholeDue)
	if s.readsByName() {
		r.pause = s.byName.pause(busyBudget)
	}
	return r
}

func (s *sampler) hasFewBusy() bool { return len(s.busy) <= min(maxByName, s.tableSize/byNameCost) }

func (s *sampler) readsByName() bool { return len(s.busy) > 0 && s.hasFewBusy() }

func (s *sampler) readBusy(began time.Time) ([]Signal, error) {
	s.forgetLoads(s.busy)
	err := s.askFor(s.busy)
	signals := s.examine(s.busy, began)
	s.byName.note(time.Since(began))
	return signals, err
}

func (s *sampler) readWhole(began time.Time) ([]Signal, error) {
	keys := slices.AppendSeq(make([]ipvs.ServiceKey, 0, len(s.services)), maps.Keys(s.services))
	s.forgetLoads(keys)
	err := s.askForAll(keys)
	signals := s.examine(keys, began)
	s.busy = slices.DeleteFunc(keys, func(key ipvs.ServiceKey) bool { return began.After(s.services[key].busyUntil) })
	s.whole.note(time.Since(began))
	allowed := fullBudget
	if s.hasFewBusy() {
		allowed = idleBudget
	}
	s.wholeDue = time.Now().Add(s.whole.pause(allowed))
	return signals, err
}

func (s *sampler) forgetLoads(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		w := s.services[key]
		w.loads = w.loads[:0]
	}
}

// askForAll gives all services their loads, and notes the size of the table and the refusals that pass the director.
func (s *sampler) askForAll(keys []ipvs.ServiceKey) error {
	s.needed, s.tableSize = needs{}, 0
	if len(keys) == 0 {
		return nil
	}
	kernel, forwardsPackets := s.kernel.(loadReader)
	if !forwardsPackets {
		s.tableSize = len(keys)
		return s.askFor(keys)
	}
	var w *watched
	var key ipvs.ServiceKey
	return kernel.Loads(func(l ipvs.Load) {
		if l.Service != key {
			key, w = l.Service, s.services[l.Service]
			s.tableSize++
		}
		if w != nil {
			w.loads = append(w.loads, l)
			s.needed.add(l)
		}
	})
}

// askFor gives some services their loads.
func (s *sampler) askFor(keys []ipvs.ServiceKey) error {
	table, err := s.kernel.Table(keys...)
	for _, e := range table {
		w := s.services[e.Service.ServiceKey]
		for _, d := range e.Destinations {
			w.loads = append(w.loads, ipvs.Load{Addr: d.Addr, Weight: d.Weight, Active: int(d.Active), Inactive: int(d.Inactive)})
		}
	}
	return err
}

// examine notes which of some services have traffic, and returns the jumps in their loads.
func (s *sampler) examine(keys []ipvs.ServiceKey, now time.Time) (signals []Signal) {
	for _, key := range keys {
		w := s.services[key]
		if hasTraffic(w.loads) {
			w.busyUntil = now.Add(busyFor)
		}
		for _, signal := range w.jumps(now, w.loads) {
			signal.Service = key
			signals = append(signals, signal)
		}
	}
	return signals
}

func hasTraffic(loads []ipvs.Load) bool {
	active, inactive := 0, 0
	for _, l := range loads {
		active += l.Active
		inactive += l.Inactive
	}
	return active > 0 || inactive >= minInactive
}
