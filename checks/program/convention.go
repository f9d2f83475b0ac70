package program

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"luavs/checks/check"
)

// A Convention says how a program gets to know which server to check. With all of them
// exit code 0 is a pass, and the environment has LUAVS_ADDR, LUAVS_IP, LUAVS_PORT,
// LUAVS_SERVER and LUAVS_WEIGHT of the real server, and LUAVS_SERVICE, LUAVS_VIP and
// LUAVS_VPORT of the virtual server. The last two are empty for a firewall mark.
type Convention string

// The conventions.
const (
	// KeepalivedConvention is that of MISC_CHECK: the program gets only its own
	// arguments. It is the zero Convention.
	KeepalivedConvention Convention = ""

	// LdirectordConvention is that of "checktype external". Four arguments follow the
	// program's own: address and port of the virtual server, address and port of the
	// real server. A firewall mark replaces the address of the virtual server; its port
	// is then empty.
	LdirectordConvention Convention = "ldirectord"

	// HAProxyConvention is that of "option external-check". The program gets the same
	// four arguments, with NOT_USED for address and port of a firewall mark. The
	// environment also has HAPROXY_PROXY_NAME, _ADDR and _PORT, and
	// HAPROXY_SERVER_NAME, _ADDR and _PORT.
	HAProxyConvention Convention = "haproxy"
)

func (c Convention) mistake() error {
	known := []Convention{KeepalivedConvention, LdirectordConvention, HAProxyConvention}
	return check.BadValueUnless(slices.Contains(known, c), "convention", c, "want ldirectord or haproxy, or none")
}

// apply returns the command with the environment and the arguments for a target.
func (c Convention) apply(command Command, t check.Target) Command {
	ip, port := t.Addr.Addr().String(), strconv.Itoa(int(t.Addr.Port()))
	vip, vport := virtualAddress(t.VIP)
	command.Env = slices.Concat(command.Env, []string{
		"LUAVS_ADDR=" + t.Addr.String(),
		"LUAVS_IP=" + ip,
		"LUAVS_PORT=" + port,
		"LUAVS_SERVER=" + t.DisplayName(),
		"LUAVS_WEIGHT=" + strconv.Itoa(t.Weight),
		"LUAVS_SERVICE=" + t.Service,
		"LUAVS_VIP=" + vip,
		"LUAVS_VPORT=" + vport,
	})
	switch c {
	case LdirectordConvention:
		if t.FWMark > 0 {
			vip = fmt.Sprint(t.FWMark)
		}
	case HAProxyConvention:
		if !t.VIP.IsValid() {
			vip, vport = "NOT_USED", "NOT_USED"
		}
		command.Env = append(command.Env,
			"HAPROXY_PROXY_NAME="+t.Service, "HAPROXY_PROXY_ADDR="+vip, "HAPROXY_PROXY_PORT="+vport,
			"HAPROXY_SERVER_NAME="+t.DisplayName(), "HAPROXY_SERVER_ADDR="+ip, "HAPROXY_SERVER_PORT="+port)
	default:
		return command
	}
	command.Args = slices.Concat(command.Args, []string{vip, vport, ip, port})
	return command
}

// virtualAddress returns the address and port of a virtual server; both are empty for a
// firewall mark.
func virtualAddress(a netip.AddrPort) (ip, port string) {
	if !a.IsValid() {
		return "", ""
	}
	return a.Addr().String(), strconv.Itoa(int(a.Port()))
}
