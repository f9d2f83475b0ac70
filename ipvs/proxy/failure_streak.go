package proxy

import "golang.org/x/sys/unix"

const (
	// periodSeconds is the time over which failed and served clients are compared.
	periodSeconds = 10

	// toleratedPeriods is for how many periods most clients may fail, as they do while servers restart.
	toleratedPeriods = 2

	// forgetSeconds is how long a streak outlasts its last failure if no client comes.
	forgetSeconds = 60
)

// A cause is why a client reaches no server.
type cause struct{ text, advice string }

var (
	notAccepted = &cause{"the servers do not accept connections", "Check the servers at the port that clients use."}
	allFull     = &cause{"the servers have reached upper_threshold", "Raise upper_threshold, which also counts recently closed connections."}
	noFiles     = &cause{"the proxy is at its limit of open files", "Raise LimitNOFILE or ulimit -n, or close idle connections with ipvs.timeouts."}
	noPorts     = &cause{"the director has no free local port", "Widen net.ipv4.ip_local_port_range, or set net.ipv4.tcp_tw_reuse to 1."}
	noGateway   = &cause{"the director's gateway does not respond to ARP", "Check the default route and the router."}
)

func (c *cause) outageText() string {
	if c == noFiles {
		return "most new clients fail or wait, because " + c.text
	}
	return "most new clients fail, because " + c.text
}

// causeOf returns the cause for an error of [connectNow].
func causeOf(errno unix.Errno) *cause {
	switch errno {
	case unix.EADDRNOTAVAIL:
		return noPorts
	case unix.EMFILE, unix.ENFILE:
		return noFiles
	}
	return notAccepted
}

// A failureStreak is a series of periods in which most new clients of a service have failed. Each period begins with a
// client, so that a service with few clients is judged too.
type failureStreak struct {
	periodStart    int64
	served, failed int // in this period
	badPeriods     int
	lastFailure    int64
	hasRecovered   bool   // a client was served after the last failure
	lasting        *cause // nil while the streak is tolerated
}

func (s *failureStreak) noteServed(now int64) {
	s.advance(now)
	s.served++
	s.hasRecovered = true
}

func (s *failureStreak) noteFailures(count int, why *cause, now int64) {
	s.advance(now)
	s.failed += count
	s.lastFailure, s.hasRecovered = now, false
	if s.badPeriods >= toleratedPeriods {
		s.lasting = why
	}
}

// isUnderway reports whether most clients are failing, even if that is still tolerated.
func (s *failureStreak) isUnderway(now int64) bool {
	mostFail := s.badPeriods > 0 || s.failed > s.served
	return mostFail && now-s.lastFailure <= periodSeconds
}

// outage returns the cause of a streak that is no longer tolerated, or nil.
func (s *failureStreak) outage(now int64) *cause {
	s.advance(now)
	return s.lasting
}

// advance judges a period that is over.
func (s *failureStreak) advance(now int64) {
	hasClients := s.served+s.failed > 0
	isForgotten := now-s.lastFailure > forgetSeconds
	staysRecovered := s.hasRecovered && now-s.lastFailure > periodSeconds
	switch {
	case hasClients && now-s.periodStart < periodSeconds:
		return
	case isForgotten, staysRecovered:
		*s = failureStreak{}
	case !hasClients:
	case s.failed > s.served:
		s.badPeriods++
	default:
		*s = failureStreak{}
	}
	s.periodStart, s.served, s.failed = now, 0, 0
}
