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
func (set *serviceSet) inOrder() iter.Seq[*service] {
	return func(yield func(*service) bool) {
		for _, key := range set.sequence {
			if !yield(set.declared[key]) {
				return
			}
		}
	}
}

// all iterates over the declared services and those that are being removed, in no particular order.
func (set *serviceSet) all() iter.Seq2[ipvs.ServiceKey, *service] {
	return func(yield func(ipvs.ServiceKey, *service) bool) {
		for _, services := range []map[ipvs.ServiceKey]*service{set.declared, set.removing} {
			for key, found := range services {
				if !yield(key, found) {
					return
				}
			}
		}
	}
}

// find returns a service for which the loop is responsible, or nil.
func (set *serviceSet) find(key ipvs.ServiceKey) *service {
	if found := set.declared[key]; found != nil {
		return found
	}
	return set.removing[key]
}

// serviceOf returns the declared service that a server belongs to.
func (set *serviceSet) serviceOf(srv *server.Server) *service {
	return set.declared[srv.Service().Spec.ServiceKey]
}

// keys returns the keys of all our services.
func (set *serviceSet) keys() []ipvs.ServiceKey {
	keys := make([]ipvs.ServiceKey, 0, len(set.declared)+len(set.removing))
	for key := range set.all() {
		keys = append(keys, key)
	}
	return keys
}

// declaredSpec returns the settings of a service, or the zero value if the loop is not responsible for it.
func (set *serviceSet) declaredSpec(key ipvs.ServiceKey) ipvs.Service {
	if s := set.find(key); s != nil {
		return s.decl.Spec
	}
	return ipvs.Service{}
}
