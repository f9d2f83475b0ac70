package readiness

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
)

func TestTheDigestOfAnAddressNeverChanges(t *testing.T) {
	if got, want := addressDigest(ipvstest.RIP(1)), uint32(0x8268e67e); got != want {
		t.Errorf("got %#x for %v, want %#x", got, ipvstest.RIP(1), want)
	}
}
