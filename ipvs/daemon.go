package ipvs

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"syscall"
)

// A sync daemon is a thread of the kernel that sends its connections to other directors, or receives theirs.

// A Role is the role of a sync daemon (IP_VS_STATE_ in linux/ip_vs.h). A director
// may run one daemon of each role.
type Role uint32

// The roles.
const (
	Master Role = 1 // sends the connections of this director to others
	Backup Role = 2 // receives the connections of other directors
)

// String returns "master" or "backup".
func (r Role) String() string {
	switch r {
	case Master:
		return "master"
	case Backup:
		return "backup"
	}
	return fmt.Sprintf("role %d", uint32(r))
}

// ParseRole parses "master" or "backup".
func ParseRole(word string) (Role, error) {
	for r := Master; r <= Backup; r++ {
		if word == r.String() {
			return r, nil
		}
	}
	return 0, fmt.Errorf("role %q is not master or backup", word)
}

// A Daemon is a sync daemon: a kernel thread that multicasts connections to other
// directors, or receives theirs. It is comparable. Zero in a field after Interface
// means the kernel's default; a read returns the values in use, and zero for those
// that kernels before 4.3 do not show.
type Daemon struct {
	Role      Role
	Interface string // 1 to 15 bytes; it needs an address of the group's family

	// SyncID identifies a group of directors, 0 to 255. A backup with zero
	// accepts messages of all groups.
	SyncID int

	// MaxLen is the size of the largest message in bytes: up to 65507, or 65487
	// for an IPv6 group; for a backup at least 1024. The default fits the MTU.
	MaxLen int

	Group netip.Addr // multicast; by default 224.0.0.81
	Port  uint16     // UDP; by default 8848, and one more for each of sync_ports
	TTL   uint8      // by default 1
}

// withDefaults fills in the kernel's defaults (net/netfilter/ipvs/ip_vs_sync.c), except for that of MaxLen.
func (d Daemon) withDefaults() Daemon {
	const defaultPort = 8848
	const defaultTTL = 1
	defaultGroup := netip.AddrFrom4([4]byte{224, 0, 0, 81})

	d.Group = cmp.Or(d.Group, defaultGroup)
	d.Port = cmp.Or(d.Port, defaultPort)
	d.TTL = cmp.Or(d.TTL, defaultTTL)
	return d
}

// Validate returns an [*Error] for values that the kernel would reject or silently
// change.
func (d Daemon) Validate() error { return d.fault().error("start " + d.Role.daemonName()) }

// Matches reports whether the running daemon d is as want asks. Zero in a field of want
// stands for the kernel's default, or for any MaxLen, because the default of that depends
// on the interface. What an old kernel does not show counts as equal.
func (d Daemon) Matches(want Daemon) bool {
	want = want.withDefaults()
	want.MaxLen = cmp.Or(want.MaxLen, d.MaxLen)

	d.MaxLen = cmp.Or(d.MaxLen, want.MaxLen)
	d.Group = cmp.Or(d.Group, want.Group)
	d.Port = cmp.Or(d.Port, want.Port)
	d.TTL = cmp.Or(d.TTL, want.TTL)
	return d == want
}

func findDaemon(list []Daemon, r Role) (d Daemon, found bool) {
	for _, d := range list {
		if d.Role == r {
			return d, true
		}
	}
	return Daemon{}, false
}

// daemonName returns "master sync daemon" or "backup sync daemon", for messages.
func (r Role) daemonName() string { return fmt.Sprintf("%v sync daemon", r) }

func (r Role) fault() *fault {
	if r != Master && r != Backup {
		return invalid("%v is neither master nor backup", r)
	}
	return nil
}

func (d Daemon) fault() *fault {
	return cmp.Or(d.Role.fault(), d.interfaceFault(), d.groupFault(), d.syncIDFault(), d.lengthFault())
}

func (d Daemon) interfaceFault() *fault {
	if d.Interface == "" || !fitsName(d.Interface) {
		return invalid("interface %q is not a name of 1 to %d bytes", d.Interface, maxName)
	}
	return nil
}

func (d Daemon) groupFault() *fault {
	if !d.Group.IsValid() {
		return nil
	}
	if f := addrFault(d.Group); f != nil {
		return f
	}
	if !d.Group.IsMulticast() {
		return invalid("group %v is not a multicast address", d.Group)
	}
	return nil
}

func (d Daemon) syncIDFault() *fault {
	if d.SyncID < 0 || d.SyncID > math.MaxUint8 {
		return invalid("sync id %d is not within 0 and 255", d.SyncID)
	}
	return nil
}

// minBackupLen is the lowest MaxLen of a backup. The kernel would silently raise a lower one.
const minBackupLen = 1024

func (d Daemon) lengthFault() *fault {
	if d.MaxLen == 0 {
		return nil
	}
	least := 1
	if d.Role == Backup {
		least = minBackupLen
	}
	most := math.MaxUint16 - d.headerSize()
	if d.MaxLen < least || d.MaxLen > most {
		return invalid("messages of %d bytes are not within %d and %d for a %v", d.MaxLen, least, most, d.Role)
	}
	return nil
}

// headerSize returns the size of the IP and UDP headers of a message in bytes.
func (d Daemon) headerSize() int {
	const (
		ipv4Header = 20
		ipv6Header = 40
		udpHeader  = 8
	)
	if d.Group.Is6() {
		return ipv6Header + udpHeader
	}
	return ipv4Header + udpHeader
}

// daemonError returns the error for a request to start or stop the daemon.
func daemonError(op string, d Daemon, errno syscall.Errno) *Error {
	e := requestError(op, errno)
	switch errno {
	case syscall.EEXIST:
		e.Reason = "already running; stop it first"
	case syscall.ESRCH:
		e.setKind(ErrNoDaemon)
	case syscall.ENODEV:
		e.Reason = fmt.Sprintf("no interface %q in this network namespace", d.Interface)
	case syscall.EINVAL:
		e.Reason = "the kernel rejected the daemon: every destination must have the address family of its service"
	case syscall.EADDRNOTAVAIL, syscall.ENETUNREACH:
		e.Reason = fmt.Sprintf("%v: interface %q needs an address of the group's family and a route to the group",
			errno, d.Interface)
	}
	return e
}

// SyncDaemons manages the kernel threads that copy connections between directors: a [Client] or a [Memory].
type SyncDaemons interface {
	Daemons() ([]Daemon, error)
	StartDaemon(Daemon) error
	StopDaemon(Role) error
}

// EnsureDaemon leaves one daemon in the role of want, or none if want has no interface, and reports whether that
// needed a change. If the new daemon does not start, the old one is started again.
func EnsureDaemon(k SyncDaemons, want Daemon) (changed bool, err error) {
	running, err := k.Daemons()
	if err != nil {
		return false, err
	}
	old, isRunning := findDaemon(running, want.Role)
	isWanted := want.Interface != ""
	switch {
	case !isRunning && !isWanted:
		return false, nil
	case !isRunning:
		return true, k.StartDaemon(want)
	case old.Matches(want):
		return false, nil
	case !isWanted:
		return true, k.StopDaemon(want.Role)
	}
	return true, replaceDaemon(k, old, want)
}

func replaceDaemon(k SyncDaemons, old, want Daemon) error {
	if err := k.StopDaemon(old.Role); err != nil {
		return err
	}
	if err := k.StartDaemon(want); err != nil {
		restoreErr := k.StartDaemon(old)
		return errors.Join(err, restoreErr)
	}
	return nil
}

// appendDaemon appends all fields that are set; the kernel has defaults for the
// others.
func appendDaemon(b []byte, d Daemon) []byte {
	start := len(b)
	b = openNest(b, attrDaemon)
	b = appendUint32(b, daemonState, uint32(d.Role))
	b = appendName(b, daemonInterface, d.Interface)
	b = appendUint32(b, daemonSyncID, uint32(d.SyncID))
	if d.MaxLen > 0 {
		b = appendUint16(b, daemonMaxLen, uint16(d.MaxLen))
	}
	switch {
	case d.Group.Is4():
		b = appendAddr(b, daemonGroup, d.Group)
	case d.Group.Is6():
		b = appendAddr(b, daemonGroup6, d.Group)
	}
	if d.Port > 0 {
		b = appendUint16(b, daemonPort, d.Port)
	}
	if d.TTL > 0 {
		b = appendAttr(b, daemonTTL, d.TTL)
	}
	closeNest(b, start)
	return b
}

func appendRole(b []byte, r Role) []byte {
	start := len(b)
	b = appendUint32(openNest(b, attrDaemon), daemonState, uint32(r))
	closeNest(b, start)
	return b
}

// decodeDaemon decodes an answer to GET_DAEMON.
func decodeDaemon(b []byte) (Daemon, error) {
	nest, err := findNest(b, attrDaemon)
	if err != nil {
		return Daemon{}, fmt.Errorf("decode sync daemon: %w", err)
	}
	var d Daemon
	if err := readAttributes(nest, d.read); err != nil {
		return Daemon{}, fmt.Errorf("decode sync daemon: %w", err)
	}
	if d.Role.fault() != nil {
		return Daemon{}, fmt.Errorf("decode sync daemon: unknown %v", d.Role)
	}
	return d, nil
}

func (d *Daemon) read(a attribute, r *payloadReader) {
	switch a.typ {
	case daemonState:
		d.Role = Role(r.uint32(a))
	case daemonInterface:
		d.Interface = r.name(a)
	case daemonSyncID:
		d.SyncID = int(r.uint32(a))
	case daemonMaxLen:
		d.MaxLen = int(r.uint16(a))
	case daemonGroup:
		if r.hasSize(a, net.IPv4len) {
			d.Group = netip.AddrFrom4([4]byte(a.payload))
		}
	case daemonGroup6:
		if r.hasSize(a, net.IPv6len) {
			d.Group = netip.AddrFrom16([16]byte(a.payload))
		}
	case daemonPort:
		d.Port = r.uint16(a)
	case daemonTTL:
		d.TTL = r.uint8(a)
	}
}
