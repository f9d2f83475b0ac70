package registrytest_test

import (
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/daemon"
	"luavs/internal/testkit/registrytest"
)

// changeInterval gives ten changes a second.
const changeInterval = 100 * time.Millisecond

// BenchmarkConsul and BenchmarkKubernetes measure the time from a change in the registry to the kernel. CPU and
// memory are those of the process, so they include the fake registry and the simulated kernel.
func BenchmarkConsul(b *testing.B) {
	r, d := registrytest.Fake(b, registrytest.Consul), newDirector(b)
	for n := range byte(30) {
		r.Register("web", server(n+1, registrytest.Passing))
	}
	d.follow(d.sourceOf(r, "web", ""))
	measureChanges(b, d, 30, func(i int) netip.AddrPort {
		s := server(byte(i%30+1), registrytest.Passing)
		s.Addr = podAddr(i)
		r.Register("web", s)
		return s.Addr
	})
}

func BenchmarkKubernetes(b *testing.B) {
	const sliceCount, perSlice = 50, 100
	r, d := registrytest.Fake(b, registrytest.Kubernetes), newDirector(b)
	pods := make([]int, sliceCount*perSlice)
	for i := range pods {
		pods[i] = i
	}
	for n := range sliceCount {
		applySlice(r, n, pods[n*perSlice:][:perSlice])
	}
	d.follow(d.sourceOf(r, "web", ""))
	measureChanges(b, d, len(pods), func(i int) netip.AddrPort {
		n := i % sliceCount
		pods[n*perSlice] = len(pods) + i
		applySlice(r, n, pods[n*perSlice:][:perSlice])
		return podAddr(len(pods) + i)
	})
}

func podAddr(n int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 244, byte(n >> 8), byte(n)}), 8080)
}

func applySlice(r *registrytest.Registry, n int, pods []int) {
	type object = registrytest.Object
	var endpoints []object
	for _, pod := range pods {
		endpoints = append(endpoints, object{
			"addresses":  []string{podAddr(pod).Addr().String()},
			"conditions": object{"ready": true, "serving": true, "terminating": false},
			"nodeName":   fmt.Sprint("node", pod%200), "zone": "a",
			"targetRef": object{"kind": "Pod", "namespace": "default", "name": fmt.Sprint("web-", pod), "uid": registrytest.Token},
		})
	}
	name := fmt.Sprint("web-", n)
	r.Apply("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/"+name, object{
		"addressType": "IPv4", "endpoints": endpoints, "ports": []object{{"name": "http", "port": 8080}},
		"metadata": object{"name": name, "labels": object{"kubernetes.io/service-name": "web"}},
	})
}

// measureChanges waits for the first list, and then replaces a server ten times a second.
func measureChanges(b *testing.B, d *director, servers int, replace func(i int) netip.AddrPort) {
	go new(daemon.GCTuner).Run(b.Context()) // as in the daemon
	for range servers {
		d.kernel.nextAdded(b)
	}
	tick := time.NewTicker(changeInterval)
	defer tick.Stop()
	changed := map[netip.AddrPort]time.Time{}
	began, before := time.Now(), usage(b)
	for b.Loop() {
		<-tick.C
		now := time.Now()
		changed[replace(len(changed))] = now
	}
	var delays []time.Duration
	for range changed {
		added := d.kernel.nextAdded(b)
		delays = append(delays, added.at.Sub(changed[added.addr]))
	}
	after := usage(b)
	cpu := time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
	slices.Sort(delays)
	b.ReportMetric(delays[len(delays)/2].Seconds(), "s/change")
	b.ReportMetric(delays[len(delays)-1].Seconds(), "s/slowest")
	b.ReportMetric(cpu.Seconds()/(time.Duration(len(delays))*changeInterval).Seconds(), "cores")
	b.ReportMetric(float64(len(delays))/time.Since(began).Seconds(), "changes/s")
	b.ReportMetric(float64(after.Maxrss)/1024, "peak-MB")
}

func usage(b *testing.B) (u syscall.Rusage) {
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u
}
