package await

import (
	"time"

	"luavs/engine/control/request"
	"luavs/engine/status"
)

// maxAbsence is how long a wait without a time limit allows for a source to list a server again. The daemon
// remembers a missing server for just as long, so that it outlasts a slow reboot.
const maxAbsence = time.Hour

// FollowResumed returns the [Completion] for a resume. A server that is no longer listed stands for the one that now has
// its name. Without one, it may still return if it has a source, because registries drop servers that restart.
func FollowResumed(hasTimeout bool) Completion {
	missingSince := map[Key]time.Time{}
	return func(r Reading, service *status.ServiceStatus, changed []request.Result, _ bool) {
		for _, result := range changed {
			if result.Service != service.Service {
				continue
			}
			key := Key{result.Service, result.Server}
			if !r[key].IsListed() {
				r[key] = r.onlyServerNamed(service, result.Name)
			}
			if r[key].IsListed() {
				delete(missingSince, key)
				continue
			}
			if missingSince[key].IsZero() {
				missingSince[key] = time.Now()
			}
			hasTimeLeft := hasTimeout || time.Since(missingSince[key]) < maxAbsence
			r[key] = Server{mayReturn: len(service.Sources) > 0 && hasTimeLeft}
		}
	}
}

// onlyServerNamed returns the zero Server unless exactly one has the name.
func (r Reading) onlyServerNamed(service *status.ServiceStatus, name string) (found Server) {
	for i := range service.Servers {
		if service.Servers[i].Name != name {
			continue
		}
		if found.IsListed() {
			return Server{}
		}
		found = r[Key{service.Service, service.Servers[i].Addr}]
	}
	return found
}
