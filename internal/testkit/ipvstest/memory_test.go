package ipvstest_test

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestMemoryConforms(t *testing.T) {
	ipvstest.Conformance(t, func(*testing.T) ipvstest.Kernel {
		m := ipvs.NewMemory()
		m.SetInterfaces("lo")
		return m
	})
}
