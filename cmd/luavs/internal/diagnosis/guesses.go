package diagnosis

import "slices"

// A certainty says how directly a finding names a cause.
type certainty int

const (
	symptom certainty = iota // clients fail
	guess                    // a server treats a probe otherwise than expected; it may treat clients differently
	cause
)

func certaintyOf(f Finding) certainty {
	switch f.Name {
	case NATReturnPath, ClientInServerSubnet, HandshakesIncomplete:
		return symptom
	case ServerGateway, ServerIgnoresVIP, ServerSilent:
		return guess
	}
	return cause
}

// FromTraffic returns those of the daemon's findings that need more than one reading of the kernel's counters.
func FromTraffic(findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return certaintyOf(f) != symptom && f.Name != NoServer })
}

// WithoutGuesses removes the findings of each virtual server that a more certain problem explains, so that nobody
// changes a server that is set up correctly.
func WithoutGuesses(findings []Finding) (kept []Finding) {
	var ofHost certainty
	ofService := map[string]certainty{}
	for _, f := range findings {
		if !f.IsProblem() {
			continue
		}
		if len(f.Services) == 0 {
			ofHost = max(ofHost, certaintyOf(f))
		}
		for _, name := range f.Services {
			ofService[name] = max(ofService[name], certaintyOf(f))
		}
	}
	for _, f := range findings {
		isExplained := func(service string) bool { return max(ofHost, ofService[service]) > certaintyOf(f) }
		isOfHost := len(f.Services) == 0
		f.Services = slices.DeleteFunc(slices.Clone(f.Services), isExplained)
		if isOfHost || len(f.Services) > 0 {
			kept = append(kept, f)
		}
	}
	return kept
}
