//go:build kernel

package doctor

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"
)

func TestKernelSendsNothingFromAnAddedVIP(t *testing.T) {
	// The VIP is the newer address and the nearer one to the server, so the kernel would prefer it.
	script := `ip link add own up type dummy
		trap 'ip link del own' EXIT
		ip addr add fd42::2/64 dev own nodad
		` + addAddress(netip.MustParsePrefix("fd42::10/128"), "own") + `
		ip route get fd42::11`

	route, err := exec.Command("sh", "-ec", script).CombinedOutput()

	if err != nil || !strings.Contains(string(route), "src fd42::2 ") {
		t.Errorf("got %s (%v), want the source fd42::2", route, err)
	}
}
