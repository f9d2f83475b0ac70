package ipvs

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"syscall"
	"time"
)

// Besides its table, a [Memory] has the timeouts, variables and sync daemons of Linux, with the same checks and defaults.

// Info returns the values of Linux with its defaults.
func (m *Memory) Info() (Info, error) {
	return Info{Version: "1.2.1", ConnectionTable: 4096}, nil
}

// Timeouts returns the timeouts, at first the kernel's defaults.
func (m *Memory) Timeouts() (Timeouts, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.timeouts, nil
}

// SetTimeouts sets the timeouts that are above zero.
func (m *Memory) SetTimeouts(t Timeouts) error {
	if err := t.Validate(); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeouts.TCP = cmp.Or(t.TCP, m.timeouts.TCP)
	m.timeouts.TCPFIN = cmp.Or(t.TCPFIN, m.timeouts.TCPFIN)
	m.timeouts.UDP = cmp.Or(t.UDP, m.timeouts.UDP)
	return nil
}

// defaultTimeouts returns the kernel's defaults (linux/net/netfilter/ipvs/ip_vs_proto_tcp.c
// and ip_vs_proto_udp.c).
func defaultTimeouts() Timeouts {
	return Timeouts{TCP: 900 * time.Second, TCPFIN: 120 * time.Second, UDP: 300 * time.Second}
}

// Sysctl returns the value of a variable, or ErrNoSysctl if Linux 6.1 does not have
// it.
func (m *Memory) Sysctl(name string) (string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sysctl("get "+name, name)
}

func (m *Memory) sysctl(op, name string) (string, error) {
	if f := sysctlNameFault(name); f != nil {
		return "", noSysctlError(op, f)
	}
	s, _ := findSysctl(name)
	value, set := m.sysctls[name]
	switch {
	case set:
		return value, nil
	case s.Default != "":
		return s.Default, nil
	case name == "sync_qlen_max":
		// The default depends on the machine. This is the one for 2 GB of memory.
		return "16384", nil
	}
	return "", sysctlError(op, name, syscall.ENOENT)
}

// SetSysctl sets a variable, which has no effect. It rejects values outside the
// range in Sysctls.
func (m *Memory) SetSysctl(name, value string) error {
	op := "set " + name
	if err := checkSysctl(op, name, value); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, err := m.sysctl(op, name); err != nil {
		return err
	}
	m.sysctls[name] = normalizeSysctl(value)
	return nil
}

// SetInterfaces sets the names of the network interfaces; until then every name
// exists. All have an MTU of 1500 bytes except "lo", as in Linux.
func (m *Memory) SetInterfaces(names ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.interfaces = append([]string{}, names...)
}

// Daemons returns the running sync daemons, the master first.
func (m *Memory) Daemons() ([]Daemon, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.SortedFunc(maps.Values(m.daemons), compareDaemons), nil
}

// StartDaemon records a sync daemon, which does nothing. It returns fs.ErrExist if
// one with that role is running.
func (m *Memory) StartDaemon(d Daemon) error {
	op := "start " + d.Role.daemonName()
	if f := d.fault(); f != nil {
		return f.error(op)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	errno := m.startDaemon(d)
	if errno != 0 {
		return daemonError(op, d, errno)
	}
	return nil
}

// startDaemon returns 0 or an errno. It checks in the kernel's order and sets the
// kernel's defaults.
func (m *Memory) startDaemon(d Daemon) syscall.Errno {
	for _, s := range m.services {
		if s.mixesFamilies() {
			return syscall.EINVAL
		}
	}
	if m.interfaces != nil && !slices.Contains(m.interfaces, d.Interface) {
		return syscall.ENODEV
	}
	if _, isRunning := m.daemons[d.Role]; isRunning {
		return syscall.EEXIST
	}
	d = d.withDefaults()
	d.MaxLen = cmp.Or(d.MaxLen, d.mtu()-d.headerSize())
	m.daemons[d.Role] = d
	return 0
}

// mtu returns the MTU from which the kernel computes the default of MaxLen; for a
// master it is at most 1500 bytes.
func (d Daemon) mtu() int {
	const ethernetMTU = 1500
	if d.Role == Backup && d.Interface == "lo" {
		return math.MaxUint16
	}
	return ethernetMTU
}

// StopDaemon stops the sync daemon with the role, or returns ErrNoDaemon.
func (m *Memory) StopDaemon(r Role) error {
	op := "stop " + r.daemonName()
	if f := r.fault(); f != nil {
		return f.error(op)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, isRunning := m.daemons[r]; !isRunning {
		return daemonError(op, Daemon{Role: r}, syscall.ESRCH)
	}
	delete(m.daemons, r)
	return nil
}
