package passive

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The connection counts are read as often as a fixed share of one core allows, and most often for the services that have
// traffic.

const (
	// A service counts as busy for busyTime after a reading in which it had an active connection, or at least
	// minInactive connections that had recently closed. The closed connections reveal requests too short to be seen
	// while active.
	busyTime    = time.Minute
	minInactive = 10

	// Querying the kernel for one service by its key costs about as much as keyedReadCost services in a reading of the
	// whole table.
	keyedReadCost = 20

	// For more than maxKeyedReads services, [ipvs.Client.Table] lists the whole table anyway.
	maxKeyedReads = 64
)

// A loadReader has a cheap way to count the connections of its whole table. The real kernel is one, whereas the
// built-in proxy and the simulated kernel are not.
type loadReader interface {
	Loads(visit func(ipvs.Load)) error
}

// A sampler reads the connection counts of the observed services as often as its CPU budget allows. If only a few
// services are busy, it reads those alone between two readings of the whole table, so that idle ones do not delay them.
type sampler struct {
	kernel   plan.Kernel
	services map[ipvs.ServiceKey]*sampledService
	lastRead time.Time

	// isRequested is true if a policy has asked for the passive health checks of any service.
	isRequested bool

	wholePacer pacer
	busyPacer  pacer
	handshakes handshakePacer

	// Each reading of the whole table sets the fields below.
	natFamilies natFamilies
	busy        []ipvs.ServiceKey
	nextWhole   time.Time

	// tableSize counts the services in the table, whether they are observed or not.
	tableSize int
}

type sampledService struct {
	detector        detector
	busyUntil       time.Time
	wantsHandshakes bool

	// loads has the counts of each server at the last reading.
	loads []ipvs.Load
}

// A reading is the result of [sampler.read].
type reading struct {
	signals []Signal
	err     error

	// gap is the time since the previous reading, or zero if no service was busy.
	gap time.Duration

	// untilNext is how long the caller must wait before the next reading.
	untilNext time.Duration
}

// setServices replaces the observed services. Those that remain keep their history.
func (s *sampler) setServices(keys iter.Seq[ipvs.ServiceKey]) {
	old := s.services
	s.services = map[ipvs.ServiceKey]*sampledService{}
	for key := range keys {
		s.services[key] = cmp.Or(old[key], &sampledService{})
	}
	s.busy = slices.DeleteFunc(s.busy, func(key ipvs.ServiceKey) bool { return s.services[key] == nil })
}

// read reads either the busy services or the whole table, whichever is due.
func (s *sampler) read() reading {
	var r reading
	began := time.Now()
	if len(s.busy) > 0 {
		r.gap = began.Sub(s.lastRead)
	}
	s.lastRead = began

	if s.readsBusyAlone() && began.Before(s.nextWhole) {
		r.signals, r.err = s.readBusy(began)
	} else {
		r.signals, r.err = s.readWhole(began)
	}

	r.untilNext = time.Until(s.nextWhole)
	if s.readsBusyAlone() {
		r.untilNext = s.busyPacer.interval(busyBudget)
	}
	return r
}

// hasFewBusy reports whether reading the busy services by their keys is cheaper than reading the whole table.
func (s *sampler) hasFewBusy() bool {
	return len(s.busy) <= min(maxKeyedReads, s.tableSize/keyedReadCost)
}

func (s *sampler) readsBusyAlone() bool { return len(s.busy) > 0 && s.hasFewBusy() }

func (s *sampler) readBusy(began time.Time) ([]Signal, error) {
	s.clearLoads(s.busy)
	err := s.fetchByKey(s.busy)
	signals := s.examine(s.busy, began)
	s.busyPacer.record(time.Since(began))
	return signals, err
}

func (s *sampler) readWhole(began time.Time) ([]Signal, error) {
	keys := make([]ipvs.ServiceKey, 0, len(s.services))
	keys = slices.AppendSeq(keys, maps.Keys(s.services))
	s.clearLoads(keys)
	err := s.fetchAll(keys)
	signals := s.examine(keys, began)

	isIdle := func(key ipvs.ServiceKey) bool { return began.After(s.services[key].busyUntil) }
	s.busy = slices.DeleteFunc(keys, isIdle)

	s.wholePacer.record(time.Since(began))
	s.nextWhole = time.Now().Add(s.wholeInterval())
	return signals, err
}

// wholeInterval returns the delay until the next reading of the whole table.
func (s *sampler) wholeInterval() time.Duration {
	switch {
	case s.isDormant():
		return max(minDormantInterval, s.wholePacer.interval(dormantBudget))
	case s.hasFewBusy():
		return s.wholePacer.interval(idleBudget)
	}
	return s.wholePacer.interval(totalBudget)
}

// isDormant reports whether no service has traffic, and no policy has asked for passive health checks. Such a director,
// like the backup of a pair, should hardly pay for them.
func (s *sampler) isDormant() bool { return len(s.busy) == 0 && !s.isRequested }

func (s *sampler) clearLoads(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		service := s.services[key]
		service.loads = service.loads[:0]
	}
}

// fetchAll fetches the loads of all observed services, whose keys it is given. It also sets tableSize and natFamilies.
func (s *sampler) fetchAll(keys []ipvs.ServiceKey) error {
	s.natFamilies = natFamilies{}
	s.tableSize = 0
	if len(keys) == 0 {
		return nil
	}

	kernel, ok := s.kernel.(loadReader)
	if !ok {
		s.tableSize = len(keys)
		return s.fetchByKey(keys)
	}

	// The loads of one service are consecutive, so each service is looked up and counted once.
	var key ipvs.ServiceKey
	var service *sampledService
	return kernel.Loads(func(load ipvs.Load) {
		if load.Service != key {
			key = load.Service
			service = s.services[key]
			s.tableSize++
		}
		if service != nil {
			service.loads = append(service.loads, load)
			s.natFamilies.add(load)
		}
	})
}

// fetchByKey fetches the loads of some observed services.
func (s *sampler) fetchByKey(keys []ipvs.ServiceKey) error {
	table, err := s.kernel.Table(keys...)
	for _, entry := range table {
		service := s.services[entry.ServiceKey]
		for _, d := range entry.Destinations {
			service.loads = append(service.loads, ipvs.Load{
				Service: entry.ServiceKey, Addr: d.Addr, Weight: d.Weight,
				Active: int(d.Active), Inactive: int(d.Inactive),
			})
		}
	}
	return err
}

// examine notes which of some services have traffic, and returns signals for the jumps in their connection counts and
// for the handshake probes that are due. The keys must include all busy services.
func (s *sampler) examine(keys []ipvs.ServiceKey, now time.Time) []Signal {
	var signals []Signal
	var probed []ipvs.Load
	for _, key := range keys {
		service := s.services[key]
		if hasTraffic(service.loads) {
			service.busyUntil = now.Add(busyTime)
		}
		jumps := service.detector.findJumps(now, service.loads)
		for _, signal := range jumps {
			signal.Service = key
			signals = append(signals, signal)
		}
		hasPeers := len(service.loads) > 1
		for _, load := range service.loads {
			if service.wantsHandshakes && hasPeers && handshakeRate(load) > 0 {
				probed = append(probed, load)
			}
		}
	}
	due := s.handshakes.findDue(now, probed)
	return append(signals, due...)
}

func hasTraffic(loads []ipvs.Load) bool {
	var active, inactive int
	for _, load := range loads {
		active += load.Active
		inactive += load.Inactive
	}
	return active > 0 || inactive >= minInactive
}

// minReadInterval is the shortest delay between two readings of the connection counts.
const minReadInterval = 50 * time.Millisecond

// minDormantInterval is that delay while the sampler is dormant; see [sampler.isDormant].
const minDormantInterval = time.Second

// A cpuShare is a fraction of one core.
type cpuShare float64

const (
	// totalBudget is what all readings together may use.
	totalBudget cpuShare = 1.0 / 30

	// While only a few services have traffic, the readings of those services may use busyBudget, and the readings of
	// the whole table idleBudget. The rest of totalBudget pays for waking up more often.
	busyBudget = totalBudget / 2
	idleBudget = totalBudget / 3

	// dormantBudget is for the readings that only look for the first traffic; see [sampler.isDormant].
	dormantBudget cpuShare = 1.0 / 1000
)

// A pacer spaces out readings of one kind according to what they cost.
type pacer struct {
	// durations is a ring buffer with the durations of the latest readings, and oldest is the next slot to overwrite.
	durations [8]time.Duration
	oldest    int
}

func (p *pacer) record(took time.Duration) {
	p.durations[p.oldest] = took
	p.oldest = (p.oldest + 1) % len(p.durations)
}

// interval returns the delay that keeps the readings within a budget. It takes the fastest recent reading as their
// cost, because on a busy machine the slower ones have mostly waited for the CPU, and waiting costs nothing.
func (p *pacer) interval(budget cpuShare) time.Duration {
	cost := slices.Min(p.durations[:])
	return max(minReadInterval, time.Duration(float64(cost)/float64(budget)))
}
