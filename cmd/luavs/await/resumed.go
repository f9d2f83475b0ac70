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
	missingSince := map[status.ServerKey]time.Time{}
	return func(r Reading, service *status.ServiceStatus, changed []request.Result) {
		for _, result := range changed {
			if result.Service != service.Service {
				continue
			}
			key := keyOf(result)
			if !r.Servers[key].IsListed() {
				r.Servers[key] = onlyServerNamed(service, result.Name)
			}
			if r.Servers[key].IsListed() {
				delete(missingSince, key)
				continue
			}
			if missingSince[key].IsZero() {
				missingSince[key] = time.Now()
			}
			hasTimeLeft := hasTimeout || time.Since(missingSince[key]) < maxAbsence
			r.mayReturn[key] = len(service.Sources) > 0 && hasTimeLeft
		}
	}
}

// onlyServerNamed returns the zero value unless exactly one has the name.
func onlyServerNamed(service *status.ServiceStatus, name string) (found status.IndexedServer) {
	for i := range service.Servers {
		if service.Servers[i].Name != name {
			continue
		}
		if found.IsListed() {
			return status.IndexedServer{}
		}
		found = status.IndexedServer{ServerStatus: &service.Servers[i], Service: service}
	}
	return found
}
