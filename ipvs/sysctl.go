package ipvs

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A Sysctl describes a variable of net.ipv4.vs. Each network namespace has its own
// value (Documentation/networking/ipvs-sysctl.rst): a decimal number, two of them
// separated by a space, or a list of CPUs.
type Sysctl struct {
	Name     string
	Kind     SysctlKind
	Min, Max int64  // the range of each number; the kernel checks only some
	Default  string // in Linux 6.1; empty if it depends on the machine
	Needs    string // the kernel version or option that has it, or empty
	About    string
}

// A SysctlKind is the type of a variable's value.
type SysctlKind uint8

// The types of values.
const (
	SysctlNumber SysctlKind = iota // one number
	SysctlPower                    // one power of two
	SysctlPair                     // two numbers, the first below the second unless that is 0
	SysctlCPUs                     // a list such as "0-3,8", "all", or nothing
)

// Check returns an [*Error] for a value that is invalid or that the kernel would
// silently change.
func (s Sysctl) Check(value string) error {
	return s.fault(value).error("set " + s.Name)
}

func (s Sysctl) fault(value string) *fault {
	if s.Kind == SysctlCPUs {
		if !cpuListSyntax.MatchString(value) {
			return invalid("%q is not a list of CPUs such as 0-3,8", value)
		}
		return nil
	}
	numbers, err := s.numbers(value)
	if err != nil {
		return invalid("%v", err)
	}
	switch {
	case s.Kind == SysctlPower && bits.OnesCount64(uint64(numbers[0])) != 1:
		return invalid("%d is not a power of two", numbers[0])
	case s.Kind == SysctlPair && numbers[0] >= numbers[1] && numbers[1] > 0:
		return invalid("%d is not below %d", numbers[0], numbers[1])
	}
	return nil
}

// numbers parses the number or the pair, and checks the range.
func (s Sysctl) numbers(value string) ([]int64, error) {
	words := strings.Fields(value)
	want := 1
	if s.Kind == SysctlPair {
		want = 2
	}
	if len(words) != want {
		return nil, fmt.Errorf("%q is not %d of numbers", value, want)
	}
	numbers := make([]int64, want)
	for i, word := range words {
		n, err := strconv.ParseInt(word, 10, 64)
		if err != nil || n < s.Min || n > s.Max {
			return nil, fmt.Errorf("%q is not a number within %d and %d", word, s.Min, s.Max)
		}
		numbers[i] = n
	}
	return numbers, nil
}

// sysctlNameFault rejects names that no variable can have, such as paths.
func sysctlNameFault(name string) *fault {
	if name == "" || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
		return faultf(syscall.ENOENT, "%q is not the name of a variable, such as conn_reuse_mode", name)
	}
	return nil
}

// checkSysctl returns an error for an invalid name or value.
func checkSysctl(op, name, value string) error {
	if f := sysctlNameFault(name); f != nil {
		return noSysctlError(op, f)
	}
	if s, known := findSysctl(name); known {
		return s.fault(value).error(op)
	}
	if len(value) > maxSysctl || strings.ContainsAny(value, "\x00\n") {
		return invalid("the value is not one line of up to %d bytes", maxSysctl).error(op)
	}
	return nil
}

// noSysctlError returns the error for a name that no variable can have.
func noSysctlError(op string, f *fault) error {
	return &Error{Op: op, Errno: f.errno, Reason: f.reason, kind: ErrNoSysctl}
}

// sysctlError returns the error for a variable that could not be read or set.
func sysctlError(op, name string, err error) error {
	s, known := findSysctl(name)
	e := &Error{Op: op, Errno: errnoOf(err), Reason: err.Error()}
	switch {
	case errors.Is(err, fs.ErrNotExist) && !known:
		e.setKind(ErrNoSysctl)
	case errors.Is(err, fs.ErrNotExist):
		e.kind = ErrNoSysctl
		e.Reason = "this kernel does not have it"
		if s.Needs != "" {
			e.Reason += "; it needs " + s.Needs
		}
	case errors.Is(err, fs.ErrPermission):
		e.Reason = "cannot be written here: it needs root, and debug_level the first network namespace"
	case e.Errno == syscall.EROFS:
		e.Reason = "/proc/sys is read-only for this process; " +
			"set it on the host, or add ReadWritePaths=/proc/sys/net/ipv4 to the systemd unit"
	case e.Errno == syscall.EINVAL:
		e.Reason = "the kernel rejected the value"
	}
	return e
}

// normalizeSysctl separates the words of a value by single spaces. The kernel prints tabs, and a newline at the end.
func normalizeSysctl(value string) string { return strings.Join(strings.Fields(value), " ") }

// Sysctls returns the known variables, sorted by name. A kernel may have others:
// they can be read and set, too, but their values are not checked.
func Sysctls() []Sysctl { return slices.Clone(sysctls) }

// findSysctl returns a variable. One that is not known may belong to a newer
// kernel.
func findSysctl(name string) (s Sysctl, known bool) {
	for _, s := range sysctls {
		if s.Name == name {
			return s, true
		}
	}
	return Sysctl{Name: name}, false
}

var sysctls = []Sysctl{
	{Name: "am_droprate", Max: math.MaxInt32, Default: "10", About: "drop_packet 3 drops one in this many packets"},
	{Name: "amemthresh", Max: math.MaxInt32, Default: "1024", About: "free memory pages below which the modes 1 apply"},
	{Name: "backup_only", Max: 1, Default: "0", About: "1: forward nothing while a backup sync daemon runs"},
	{
		Name: "cache_bypass", Max: 1, Default: "0",
		About: "1: without a destination, forward packets to their original address",
	},
	{
		Name: "conn_reuse_mode", Max: 3, Default: "1",
		About: "bits: 1 select a server again when a client reuses its port, 2 also in FIN_WAIT",
	},
	{Name: "conntrack", Max: 1, Default: "0", Needs: "CONFIG_IP_VS_NFCT", About: "1: track connections in netfilter"},
	{
		Name: "debug_level", Max: math.MaxInt32, Default: "0", Needs: "CONFIG_IP_VS_DEBUG",
		About: "how much the kernel logs",
	},
	{
		Name: "drop_entry", Max: 3, Default: "0",
		About: "drop half-open connections: 0 never, 1 when memory is low, 3 always",
	},
	{Name: "drop_packet", Max: 3, Default: "0", About: "drop packets: 0 never, 1 when memory is low, 3 always"},
	{Name: "est_cpulist", Kind: SysctlCPUs, Needs: "Linux 6.2", About: "CPUs that estimate rates"},
	{
		Name: "est_nice", Min: -20, Max: 19, Needs: "Linux 6.2",
		About: "priority of the kernel threads that estimate rates",
	},
	{
		Name: "expire_nodest_conn", Max: 1, Default: "0",
		About: "1: end the connections of a deleted destination at once",
	},
	{
		Name: "expire_quiescent_template", Max: 1, Default: "0",
		About: "1: end the persistence of a destination with weight 0",
	},
	{Name: "ignore_tunneled", Max: 1, Default: "0", About: "1: do not schedule tunnelled packets again"},
	{
		Name: "lblc_expiration", Max: maxTimeoutSeconds, Default: "86400", Needs: "the scheduler lblc in use",
		About: "seconds until lblc forgets an address",
	},
	{
		Name: "lblcr_expiration", Max: maxTimeoutSeconds, Default: "86400", Needs: "the scheduler lblcr in use",
		About: "seconds until lblcr forgets an address",
	},
	{Name: "nat_icmp_send", Max: 1, Default: "0", About: "1: send ICMP errors for unknown connections of nat"},
	{Name: "pmtu_disc", Max: 1, Default: "1", About: "1: path MTU discovery for tunnels"},
	{
		Name: "run_estimation", Max: 1, Default: "1", Needs: "Linux 5.16",
		About: "0: do not estimate rates; the totals of services and destinations stand still too",
	},
	{Name: "schedule_icmp", Max: 1, Default: "0", About: "1: schedule ICMP errors, for tunnelled traffic"},
	{Name: "secure_tcp", Max: 3, Default: "0", About: "stricter TCP states: 0 never, 1 when memory is low, 3 always"},
	{Name: "sloppy_sctp", Max: 1, Default: "0", About: "1: any SCTP packet may begin a connection"},
	{Name: "sloppy_tcp", Max: 1, Default: "0", About: "1: any TCP packet may begin a connection"},
	{Name: "snat_reroute", Max: 1, Default: "1", About: "1: route the replies of nat again"},
	{
		Name: "sync_persist_mode", Max: 1, Default: "0",
		About: "1: synchronise only the templates of persistent services",
	},
	{
		Name: "sync_ports", Kind: SysctlPower, Min: 1, Max: 64, Default: "1",
		About: "threads and ports of a sync daemon, read at its start",
	},
	{Name: "sync_qlen_max", Max: math.MaxInt64, About: "messages that may wait to be sent"},
	{
		Name: "sync_refresh_period", Max: maxTimeoutSeconds, Default: "0",
		About: "seconds between messages of an unchanged connection",
	},
	{Name: "sync_retries", Max: 3, Default: "0", About: "how often a message is repeated"},
	{
		Name: "sync_sock_size", Max: math.MaxInt32, Default: "0",
		About: "bytes of the daemon's socket buffer; 0: the system's",
	},
	{
		Name: "sync_threshold", Kind: SysctlPair, Max: math.MaxInt32, Default: "3 50",
		About: "packets before the first message, and between messages",
	},
	{Name: "sync_version", Max: 1, Default: "1", About: "version of the sync protocol"},
}
