package doctor

import (
	"slices"
	"time"

	"luavs/ipvs"
)

// sampleReuseFactor limits the repeated samples of localClients to a tenth of a percent of one core.
const sampleReuseFactor = 1000

// localClients finds out whether a virtual server is busy without its VIP only because its clients are programs on the
// director. That takes a sample of the connection table. Such a set-up can last for ever, so a sample that has
// shown it is used again for a while. Any other conclusion rests on a fresh sample.
type localClients struct {
	sample    Sample
	explained map[ipvs.ServiceKey]bool // the sample has shown no other clients
	expires   time.Time
}

// identify gives the facts a sample if they need one. The function read gives them a fresh one.
func (l *localClients) identify(site Site, f *Facts, now time.Time, read func() error) {
	services := f.busyWithoutVIP(site)
	if len(services) == 0 {
		*l = localClients{}
		return
	}
	isUnexplained := func(s Service) bool { return !l.explained[s.ServiceKey] }
	if now.Before(l.expires) && !slices.ContainsFunc(services, isUnexplained) {
		f.connections = l.sample
		return
	}

	f.missed("the connection table", read())
	l.sample = f.connections
	l.expires = now.Add(sampleReuseFactor * l.sample.Cost)
	l.explained = map[ipvs.ServiceKey]bool{}
	for _, s := range services {
		l.explained[s.ServiceKey] = !f.clientsArrive(s)
	}
}

func (f *Facts) busyWithoutVIP(site Site) (all []Service) {
	for _, s := range site.Services {
		vip := s.Addr.Addr()
		if s.Load.Busy && f.presenceOfVIP(site, s, vip) == missing && !site.Past[needOfVIP(vip)].Needless {
			all = append(all, s)
		}
	}
	return all
}
