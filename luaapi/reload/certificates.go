package reload

import (
	"log/slog"
	"slices"
	"sync/atomic"

	"luavs/checks/tlsclient"
)

// A certificateReport has the TLS files that cannot be used. Clients continue with the previous
// certificates, so nothing else would show a failed renewal before those expire.
type certificateReport struct {
	flags    tlsclient.Cache // the files of --share
	lastSeen []string        // only the goroutine of Run uses it
	reported atomic.Pointer[[]string]
}

// pollCertificates reads the files itself, because a client with an open connection does not.
func (s *Set) pollCertificates() {
	seen := s.certificates.flags.Stale()
	for _, p := range s.active {
		seen = append(seen, p.StaleCertificates()...)
	}
	slices.Sort(seen)
	s.certificates.update(slices.Compact(seen), s.log)
}

// update reports what two polls in a row have seen, since files also mismatch during a normal renewal.
func (r *certificateReport) update(seen []string, log *slog.Logger) {
	before := r.current()
	var lasting []string
	for _, problem := range seen {
		if slices.Contains(r.lastSeen, problem) {
			lasting = append(lasting, problem)
		}
	}
	r.lastSeen = seen
	if len(lasting) == 0 && len(seen) > 0 {
		return // the files are changing, and still cannot be used
	}
	for _, problem := range lasting {
		if !slices.Contains(before, problem) {
			log.Error("cannot use changed TLS files; keeping the previous certificates", "err", problem)
		}
	}
	if len(before) > 0 && len(lasting) == 0 {
		log.Info("TLS files can be used again")
	}
	r.reported.Store(&lasting)
}

func (r *certificateReport) current() []string {
	if problems := r.reported.Load(); problems != nil {
		return *problems
	}
	return nil
}
