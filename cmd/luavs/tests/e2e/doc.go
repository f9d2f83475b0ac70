// Package e2e tests the whole program as users run it: with real servers, traffic, a browser and, under the
// build tag kernel, a real IPVS. It also has the chaos tests, the soak test and the benchmarks against peers.
//
// The test binary doubles as luavs, so no test waits for a compiler.
package e2e
