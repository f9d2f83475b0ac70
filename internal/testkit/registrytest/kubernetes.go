package registrytest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const slicesPath = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"

// A cluster stores the objects of Kubernetes.
type cluster interface {
	apply(path string, o Object)
	acceptToken(accept bool)
	restartEmpty()
	compact()
}

// kubernetes writes EndpointSlices, as the controller of a real cluster would.
type kubernetes struct {
	cluster
	servers map[sliceKey]map[string]Server // by name
}

// A sliceKey is what the endpoints of a slice have in common.
type sliceKey struct {
	service, family string
	port            uint16
}

func newKubernetes(c cluster) *kubernetes {
	return &kubernetes{cluster: c, servers: map[sliceKey]map[string]Server{}}
}

func (k *kubernetes) restartEmpty() {
	clear(k.servers)
	k.cluster.restartEmpty()
}

func (k *kubernetes) register(service string, s Server) {
	key := sliceKey{service, "IPv4", s.Addr.Port()}
	if s.Addr.Addr().Is6() {
		key.family = "IPv6"
	}
	if k.servers[key] == nil {
		k.servers[key] = map[string]Server{}
	}
	if _, stays := k.servers[key][s.Name]; !stays {
		k.deregister(service, s.Name)
	}
	k.servers[key][s.Name] = s
	k.write(key)
}

func (k *kubernetes) deregister(service, name string) {
	for key, servers := range k.servers {
		if _, found := servers[name]; found && key.service == service {
			delete(servers, name)
			k.write(key)
		}
	}
}

func (k *kubernetes) write(key sliceKey) {
	var endpoints []Object
	for _, name := range slices.Sorted(maps.Keys(k.servers[key])) {
		s := k.servers[key][name]
		serving, terminating := s.Health != Critical, s.Health == Leaving
		endpoints = append(endpoints, Object{
			"addresses":  []string{s.Addr.Addr().String()},
			"conditions": Object{"ready": serving && !terminating, "serving": serving, "terminating": terminating},
			"targetRef":  Object{"kind": "Pod", "namespace": "default", "name": name},
		})
	}
	name := fmt.Sprintf("%s-%s-%d", key.service, strings.ToLower(key.family), key.port)
	k.apply(slicesPath+"/"+name, Object{
		"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": key.family, "endpoints": endpoints,
		"metadata": Object{"name": name, "namespace": "default", "labels": Object{"kubernetes.io/service-name": key.service}},
		"ports":    []Object{{"name": "http", "protocol": "TCP", "port": key.port}},
	})
}
