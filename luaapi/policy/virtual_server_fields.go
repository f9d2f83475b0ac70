package policy

import (
	"fmt"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/checklib"
)

// These functions read the optional fields of a virtual server that have defaults or forms of their own. Each records an
// invalid value as an error, and its result may then be invalid too.

const (
	// defaultObserveTimeout is the default of the field timeout in observe.
	defaultObserveTimeout = 100 * time.Millisecond

	// maxSuspectPercent is the default and the upper bound of the field max in observe, which is the percentage of the
	// servers that passive health checks may take out of rotation at the same time.
	maxSuspectPercent = 50
)

// readObserve reads the field observe, which configures passive health checks that watch the traffic of clients. It is
// written as a boolean, or as { timeout = "100ms", max = "50%", probe = true }. The result is nil if they are disabled.
func readObserve(f *args.Fields, spec ipvs.Service) *model.Observe {
	const name = "observe"
	v, service := f.Value(name), spec.ServiceKey
	switch {
	case v == lua.LNil && observesByDefault(spec):
		return &model.Observe{IsImplied: true, Patience: defaultObserveTimeout, Percent: maxSuspectPercent}
	case v == lua.LNil || v == lua.LFalse:
		return nil
	case v == lua.LTrue:
		emptyTable := args.Table(f.State(), nil, name)
		return readObserveTable(emptyTable, service)
	case v.Type() == lua.LTTable:
		return readObserveTable(f.Sub(name), service)
	default:
		f.Mistake(name, `want true, false or a table such as { timeout = "100ms", max = "50%%", probe = true }, got %s`,
			args.Show(v))
		return nil
	}
}

// observesByDefault is false for sticky clients, for whom a needless move costs more than a short fault does.
func observesByDefault(spec ipvs.Service) bool {
	return spec.Protocol == ipvs.TCP && hostcheck.CanObserve(spec) && !hostcheck.HasStickyClients(spec)
}

// readObserveTable reads the fields of observe.
func readObserveTable(f *args.Fields, service ipvs.ServiceKey) *model.Observe {
	observe := &model.Observe{
		Patience: f.Duration("timeout", defaultObserveTimeout, time.Millisecond),
		Percent:  readSuspectPercent(f),
	}
	wantsProbe := f.Bool("probe", true)
	wantsHandshakes := f.Bool("handshakes", false)
	if wantsProbe && mayCarryTCP(service) {
		observe.Port = new(checklib.PortCheck())
	}
	if wantsHandshakes && mayCarryTCP(service) {
		observe.Handshake = new(checklib.PortCheck())
	}
	return observe
}

// mayCarryTCP reports whether a TCP probe can say anything about a virtual server. A firewall mark has no protocol.
func mayCarryTCP(service ipvs.ServiceKey) bool {
	return service.Protocol != ipvs.UDP && service.Protocol != ipvs.SCTP
}

// portProbeOf returns the [model.Service.PortProbe] of a virtual server. Some servers penalise bare connections, so a
// policy that forbids them for observe gets none for fail_open or a force either.
func portProbeOf(s *model.Service) *model.Check {
	isForbidden := s.Observe.IsRequested() && s.Observe.Port == nil
	if isForbidden || !mayCarryTCP(s.Spec.ServiceKey) {
		return nil
	}
	return new(checklib.PortCheck())
}

// readSuspectPercent reads the field max; see [maxSuspectPercent].
func readSuspectPercent(f *args.Fields) float64 {
	const name = "max"
	v := f.Value(name)
	if v == lua.LNil {
		return maxSuspectPercent
	}
	percent, ok := parsePercent(v)
	if !ok || percent > maxSuspectPercent {
		f.Mistake(name, `want a share of the servers in rotation such as "30%%", above 0%% and up to %d%%, got %s`,
			maxSuspectPercent, args.Show(v))
	}
	return percent
}

// readFailOpen reads the field fail_open of a virtual server whose policy and sorry page have been read. The more the
// policy itself says about failed servers, the narrower is the default.
func readFailOpen(f *args.Fields, s *model.Service) model.FailOpenScope {
	const name = "fail_open"
	isOn := f.Bool(name, false)
	switch {
	case isOn:
		return model.FailOpenAll
	case f.Has(name):
		return model.FailOpenNever
	case s.Decider != nil, s.SorryPage != nil:
		return model.FailOpenLate
	}
	return model.FailOpenHealthPages
}

// defaultChangePeriod is the default of the field within, the period to which the limit of max_change applies.
const defaultChangePeriod = 10 * time.Second

// readMaxChange reads the field max_change, which limits how many servers may leave the rotation within a period. It is
// written as "30%", as 2, or as { "30%", within = "10s" }. The zero result means no limit.
func readMaxChange(f *args.Fields) plan.MaxChange {
	const name = "max_change"
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
		return plan.MaxChange{}
	case *lua.LTable:
		return readMaxChangeTable(f.Sub(name))
	default:
		limit, ok := parseMaxChange(v)
		if !ok {
			f.Mistake(name, wantMaxChange, args.Show(v))
		}
		return limit
	}
}

// wantMaxChange is the format of the error for an invalid amount.
const wantMaxChange = `want a share of the servers in rotation such as "30%%", above 0%% and up to 100%%, ` +
	`or a number of servers from 1 up, got %s`

// readMaxChangeTable reads max_change = { "30%", within = "10s" }.
func readMaxChangeTable(f *args.Fields) plan.MaxChange {
	items := f.List()
	within := f.Duration("within", defaultChangePeriod, time.Second)
	if len(items) != 1 {
		f.Mistake("", `want an amount and optionally a time, as in max_change = { "30%%", within = "10s" }`)
		return plan.MaxChange{}
	}

	amount := items[0]
	limit, ok := parseMaxChange(amount)
	if !ok && amount != lua.LNil {
		f.Mistake("1", wantMaxChange, args.Show(amount))
	}
	limit.Within = within
	return limit
}

// parseMaxChange converts an amount such as "30%" or 2 to a limit with the default period.
func parseMaxChange(amount lua.LValue) (plan.MaxChange, bool) {
	if servers, ok := args.Whole(amount, 1, maxServers); ok {
		return plan.MaxChange{Servers: servers, Within: defaultChangePeriod}, true
	}
	percent, ok := parsePercent(amount)
	return plan.MaxChange{Percent: percent, Within: defaultChangePeriod}, ok
}

// parsePercent returns 30 for "30%". It accepts percentages above 0 and up to 100.
func parsePercent(v lua.LValue) (percent float64, ok bool) {
	text, _ := v.(lua.LString)
	percent, ok = textfmt.ParsePercent(string(text))
	return percent, ok && percent > 0 && percent <= 100
}

// proxyProtocols has the values of the field proxy_protocol of a virtual server.
var proxyProtocols = map[string]ipvs.ProxyProtocol{
	"v1":   ipvs.ProxyProtocolV1,
	"v2":   ipvs.ProxyProtocolV2,
	"none": ipvs.ProxyProtocolNone,
}

// readProxyProtocol reads the field proxy_protocol of a virtual server. Without it, the daemon's flag decides.
func readProxyProtocol(f *args.Fields, key ipvs.ServiceKey, forIPVS bool) ipvs.ProxyProtocol {
	version := f.Enum(proxyField, "", "v1", "v2", "none")
	switch {
	case version == "":
	case forIPVS:
		f.Mistake(proxyField, "IPVS sends no header, because its servers see the client's address; "+
			"give luavs the flag --dataplane proxy, or leave out the field")
	case key.Protocol != ipvs.TCP:
		f.Mistake(proxyField, "is for a virtual server with a TCP port")
	}
	return proxyProtocols[version]
}

// inspectProxyHeaders adds a hint for each check that connects to the clients' port without the header that the clients'
// connections have. A server that requires the header would fail such a check. It is no error, because some servers
// accept connections with and without one.
func (h *hintList) inspectProxyHeaders(d *declaredService) {
	version := d.service.Spec.ProxyProtocol
	if version == ipvs.ProxyProtocolDefault || version == ipvs.ProxyProtocolNone {
		return
	}
	checks := slices.Clone(d.checks)
	for _, rs := range d.servers {
		checks = append(checks, rs.checks...)
	}
	for _, c := range flattenChecks(checks) {
		usesClientsPort := c.takesPortOfServer() && !c.Route.Addr.IsValid() && !c.usesUDP()
		if usesClientsPort && !c.sendsProxyHeader {
			h.add(c.at, fmt.Sprintf("this check sends no PROXY header to a port that gets one from %s; "+
				"add proxy_protocol = %q to the check", d.service.Name, version))
		}
	}
}

// readLogConnections reads the field log_connections of the virtual server that is declared at a position. With IPVS it
// gets a hint and is ignored, because clients are served as well without a log.
func readLogConnections(f *args.Fields, at host.Position, forIPVS bool, hints *hintList) bool {
	isWanted := f.Bool("log_connections", false)
	if isWanted && forIPVS {
		hints.addForStatus(at, "log_connections has no effect, because IPVS logs no connections; "+
			"give luavs the flag --dataplane proxy, or leave out the field")
		return false
	}
	return isWanted
}

// readSilence reads the field silence of a virtual server, which lists the kinds of problem not to report for it.
func readSilence(f *args.Fields) problem.Silence {
	var silence problem.Silence
	for _, text := range f.Strings("silence") {
		name := problem.Name(text)
		switch {
		case name == problem.ServiceAffected:
			f.Mistake("silence",
				"%q cannot be silenced, because it reports an outage; "+
					"use ignore or services in the notifier",
				text)
		case !slices.Contains(problem.SilenceableNames(), name):
			f.Mistake("silence",
				"no problem of a virtual server has the name %q%s; luavs status and luavs doctor print the names",
				text, similarSilence(text))
		default:
			silence = append(silence, name)
		}
	}
	return silence
}

// similarSilence returns a suffix for an error message that suggests a valid name similar to text, or "".
func similarSilence(text string) string {
	var known []string
	for _, name := range problem.SilenceableNames() {
		known = append(known, string(name))
	}
	return args.Hint(text, known)
}
