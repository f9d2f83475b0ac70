package engine

import (
	"iter"
	"sync"

	"luavs/engine/server"
	"luavs/ipvs"
)

// serviceSet has the services for which a loop is responsible. None is both declared and being
// removed.
type serviceSet struct {
	declared map[ipvs.ServiceKey]*service
	sequence []ipvs.ServiceKey            // of the declared ones, as in the policy
	removing map[ipvs.ServiceKey]*service // not declared any more, but perhaps still in the kernel
	views    sync.Map                     // ipvs.ServiceKey to the declared *service, for other goroutines, which use only its cache
}

// all returns the declared services, and those that are being removed.
func (s *serviceSet) all() iter.Seq2[ipvs.ServiceKey, *service] {
	return func(yield func(ipvs.ServiceKey, *service) bool) {
		for _, all := range []map[ipvs.ServiceKey]*service{s.declared, s.removing} {
			for key, s := range all {
				if !yield(key, s) {
					return
				}
			}
		}
	}
}

// find returns a service for which the loop is responsible, or nil.
func (s *serviceSet) find(key ipvs.ServiceKey) *service {
	if s := s.declared[key]; s != nil {
		return s
	}
	return s.removing[key]
}

// serviceOf returns the declared service that a server belongs to.
func (l *loop) serviceOf(srv *server.Server) *service {
	return l.services.declared[srv.Service().Spec.ServiceKey]
}
