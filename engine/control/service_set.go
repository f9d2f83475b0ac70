package control

import (
	"iter"
	"sync"

	"luavs/engine/health/server"
	"luavs/ipvs"
)

// A serviceSet holds the services for which a loop is responsible. No service is both declared and being removed.
type serviceSet struct {
	declared map[ipvs.ServiceKey]*service
	// sequence holds the keys of the declared services in the order of the policy.
	sequence []ipvs.ServiceKey
	// removing holds the services that are no longer declared, but may still be in the kernel.
	removing map[ipvs.ServiceKey]*service
	// views maps an ipvs.ServiceKey to the declared *service for other goroutines, which may only use its cache.
	views sync.Map
}

// inOrder iterates over the declared services in the order of the policy.
func (s *serviceSet) inOrder() iter.Seq[*service] {
	return func(yield func(*service) bool) {
		for _, key := range s.sequence {
			if !yield(s.declared[key]) {
				return
			}
		}
	}
}

// all iterates over the declared services and those that are being removed, in no particular order.
func (s *serviceSet) all() iter.Seq2[ipvs.ServiceKey, *service] {
	return func(yield func(ipvs.ServiceKey, *service) bool) {
		for _, services := range []map[ipvs.ServiceKey]*service{s.declared, s.removing} {
			for key, found := range services {
				if !yield(key, found) {
					return
				}
			}
		}
	}
}

// find returns a service for which the loop is responsible, or nil.
func (s *serviceSet) find(key ipvs.ServiceKey) *service {
	if found := s.declared[key]; found != nil {
		return found
	}
	return s.removing[key]
}

// serviceOf returns the declared service that a server belongs to.
func (l *loop) serviceOf(srv *server.Server) *service {
	return l.services.declared[srv.Service().Spec.ServiceKey]
}
