package ipvs

import (
	"fmt"
	"io"
	"math/big"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// Netlink does not have the variables of net.ipv4.vs, so a client reads and writes their files in /proc.

// maxSysctl is the longest value in bytes; a list of CPUs may be long.
const maxSysctl = 4096

// Sysctl returns the value of a variable of net.ipv4.vs, or ErrNoSysctl. Numbers
// are separated by one space. The calling thread must be in the network
// namespace that was dialled.
func (c *Client) Sysctl(name string) (string, error) {
	op := "get " + name
	if f := sysctlNameFault(name); f != nil {
		return "", noSysctlError(op, f)
	}
	value, err := c.readSysctl(name)
	if err != nil {
		return "", sysctlError(op, name, err)
	}
	return value, nil
}

// SetSysctl sets a variable of net.ipv4.vs and reads it back. It rejects values
// outside the range in Sysctls, even if the kernel would accept them. The calling
// thread must be in the network namespace that was dialled.
func (c *Client) SetSysctl(name, value string) error {
	op := "set " + name
	if err := checkSysctl(op, name, value); err != nil {
		return err
	}
	value = normalizeSysctl(value)
	err := c.writeSysctl(name, value)
	if err != nil {
		return sysctlError(op, name, err)
	}
	got, err := c.readSysctl(name)
	if err != nil {
		return sysctlError(op, name, err)
	}
	if got != value && !isEquivalent(name, value, got) {
		return invalid("the kernel stored %q instead of %q", got, value).error(op)
	}
	return nil
}

// isEquivalent reports whether the kernel may return got after value was set: it
// switches between modes 1 and 2 when memory runs low, and prints lists of CPUs in
// their shortest form.
func isEquivalent(name, value, got string) bool {
	switch name {
	case "est_cpulist":
		return sameCPUs(value, got)
	case "drop_entry", "drop_packet", "secure_tcp":
		return isAutomaticMode(value) && isAutomaticMode(got)
	}
	return false
}

// isAutomaticMode reports whether a defence against floods depends on free memory: 1 is armed, and 2 is active.
func isAutomaticMode(value string) bool { return value == "1" || value == "2" }

func (c *Client) readSysctl(name string) (string, error) {
	file, err := c.proc.open(sysctlFolder+name, os.O_RDONLY)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxSysctl+1))
	if err != nil {
		return "", err
	}
	if len(text) > maxSysctl {
		return "", fmt.Errorf("more than %d bytes", maxSysctl)
	}
	return normalizeSysctl(string(text)), nil
}

func (c *Client) writeSysctl(name, value string) error {
	file, err := c.proc.open(sysctlFolder+name, os.O_WRONLY)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteString(value + "\n")
	return err
}

// cpuListSyntax is what the kernel takes as a list of CPUs (lib/bitmap-str.c): "0-3,8", "all", N for the
// last CPU, and "0-31:1/4" for the first one of each four.
var cpuListSyntax = regexp.MustCompile(`^((all|(\d+|N)(-(\d+|N))?)(:\d+/\d+)?(,|$))*$`)

// maxCPUs is more than any kernel supports.
const maxCPUs = 1 << 16

// sameCPUs reports whether the kernel may print got after list was set. It prints the shortest form, with numbers only.
func sameCPUs(list, got string) bool {
	stored, ok := parseCPUs(got)
	if !ok {
		return false
	}
	wanted, isComparable := parseCPUs(list)
	return !isComparable || wanted.Cmp(stored) == 0
}

// parseCPUs returns a bit for each CPU of a list. It reports false if the list has more than numbers and ranges,
// such as "all", whose meaning depends on the machine.
func parseCPUs(list string) (set *big.Int, ok bool) {
	set = new(big.Int)
	if list == "" {
		return set, true
	}
	for part := range strings.SplitSeq(strings.TrimRight(list, ","), ",") {
		first, last, ok := parseCPURange(part)
		if !ok {
			return nil, false
		}
		for cpu := first; cpu <= last; cpu++ {
			set.SetBit(set, cpu, 1)
		}
	}
	return set, true
}

// parseCPURange parses "0-3" or "8".
func parseCPURange(text string) (first, last int, ok bool) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.Atoi(from)
	last, lastErr := strconv.Atoi(to)
	return first, last, firstErr == nil && lastErr == nil && last <= maxCPUs
}
