package monitor

import (
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"sync"

	"luavs/engine/ha/cluster"
	"luavs/internal/clock/schedule"
	"luavs/internal/secret"
)

// targetID returns the number under which the directors of a cluster vote on this check. The text that is hashed must
// stay the same across releases, or directors with different versions would no longer vote together.
//
// The text contains neither secrets nor code, which the check's Fingerprint covers. A check that has secrets, or that
// depends on more than an address, is identified by its position in its virtual server instead.
func (m *Monitor) targetID() uint64 {
	check := m.check
	publicID := secret.WithoutMarks(check.ID)
	interval, _ := check.Schedule.(schedule.Every)
	// Every default timeout counts as the short one, so that directors vote together whichever default their release has.
	timeout := check.Impatient().Timeout
	identity := fmt.Sprintf("%v %s %d %d %d %d %v %v", check.Target(m.addr()), publicID, interval, timeout,
		check.Limits.Rise, check.Limits.Fall, check.Limits.Causes, check.Degraded)

	hasSecrets := publicID != check.ID
	if hasSecrets || !check.Shared {
		identity += m.declaredPosition()
	}
	if window := check.Gate.During; window != nil {
		identity += " during " + window.Name
	}
	if window := check.Gate.Except; window != nil {
		identity += " except " + window.Name
	}

	// A loopback address is a different server on each director. The director's other addresses are left out, because
	// they mean the same server to all directors.
	var noLocalAddrs map[netip.Addr]bool
	if m.isLocal(noLocalAddrs) {
		identity += networkNamespaceID()
	}
	return cluster.Hash(identity)
}

// declaredPosition returns the part of an identity that names the virtual server, the real server and the index among
// that server's checks. It returns "" if the check was declared by a server that has since been removed.
func (m *Monitor) declaredPosition() string {
	server := m.servers[0]
	declared := server.Declared().Checks
	for i := range declared {
		if &declared[i] == m.check {
			return fmt.Sprintf(" %v %v %d", server.Service().Spec.ServiceKey, m.addr(), i)
		}
	}
	return ""
}

// networkNamespaceID returns a string that is equal only for daemons that share a loopback interface. If /proc cannot
// be read, the string is random, so that the daemon shares its local checks with nobody.
var networkNamespaceID = sync.OnceValue(func() string {
	boot := BootID()
	namespace, _ := os.Readlink("/proc/self/ns/net")
	if boot == "" || namespace == "" {
		return rand.Text()
	}
	return boot + "\n" + namespace
})

// BootID returns a string that changes when the machine reboots. It is empty if /proc cannot be read.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
