package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/modules/checklib"
)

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
