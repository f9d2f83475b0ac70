//go:build kernel && soak

package e2e

import "testing"

// This takes five minutes in User Mode Linux, so only make bench-share runs it.
func TestKernelShareTenDirectors(t *testing.T) { newSharingSite(t, 10).breakEverything() }
