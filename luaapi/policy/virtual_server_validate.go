package policy

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// validateSpec reports settings of a virtual server that the kernel or the built-in proxy would reject.
func (d *declaredService) validateSpec(r *errorReporter, rt *runtime) {
	spec := d.service.Spec
	schedulers := ipvs.Schedulers()
	if !slices.Contains(schedulers, spec.Scheduler) {
		r.fieldErrorf(d.at, "scheduler", `field "scheduler": unknown scheduler %q%s`,
			spec.Scheduler, schedulerHint(spec.Scheduler, schedulers))
	}
	engines := []string{"sip"}
	if spec.PE != "" && !slices.Contains(engines, spec.PE) {
		r.fieldErrorf(d.at, "pe", `field "pe": unknown persistence engine %q%s; there is "sip"`,
			spec.PE, args.Hint(spec.PE, engines))
	}

	// After an error in the table, spec is incomplete, and validating it would only add misleading errors.
	if !d.isValid {
		return
	}
	change := ipvs.Change{Op: ipvs.AddService, Service: spec}
	if err := cmp.Or(spec.Validate(), rt.unsupported(change)); err != nil {
		reportRejection(r, d.at, err)
	}
}

// schedulerHint returns a suffix for the error about an unknown scheduler. It suggests the IPVS equivalent of an
// HAProxy algorithm, or else a similar known name.
func schedulerHint(name string, known []string) string {
	if counterpart, ok := args.HAProxySchedulers[name]; ok {
		return fmt.Sprintf(" (write %q)", counterpart)
	}
	return args.Hint(name, known)
}

// validateDrain reports the field drain in a virtual server, or in its real servers, if LuaVS never waits for the
// connections of that kind of service.
func (d *declaredService) validateDrain(r *errorReporter) {
	spec := d.service.Spec
	if model.Drains(spec) {
		return
	}

	kind := spec.Protocol.String()
	if spec.OnePacket {
		kind = "a one-packet service"
	}
	report := func(at host.Position) {
		r.fieldErrorf(at, "drain",
			`field "drain": connections of %s are not drained, its servers are removed immediately; leave out drain`,
			kind)
	}

	if d.service.Drain > 0 {
		report(d.at)
	}
	for i, rs := range d.servers {
		drain := d.service.Servers[i].Drain
		isInherited := drain == d.service.Drain
		if drain > 0 && !isInherited {
			report(rs.at)
		}
	}
}

// validateServers reports duplicates among the real servers of a virtual server or a monitor, and settings and checks
// that cannot work for them.
func (d *declaredService) validateServers(r *errorReporter) {
	byAddr := make(map[netip.AddrPort]*realServer, len(d.servers))
	for _, rs := range d.servers {
		// An invalid address was already reported by real_server.
		if !rs.dest.Addr.IsValid() {
			continue
		}
		if earlier := byAddr[rs.dest.Addr]; earlier != nil {
			r.errorf(rs.at, "real_server %s is already in this virtual server, in %s",
				rs.dest.Addr, earlier.at.In(rs.at.File))
			continue
		}
		byAddr[rs.dest.Addr] = rs
		rs.validate(r, d.service.Spec)
	}
	d.validatePorts(r)
	d.validateVia(r)
}

// validate reports settings of a real server that the data plane would reject, or that cannot work in its service.
func (rs *realServer) validate(r *errorReporter, service ipvs.Service) {
	// After an error in the table, rs.dest is incomplete, and validating it would only add misleading errors.
	if !rs.isValid {
		return
	}
	if err := rs.rt.validateDestination(rs.dest, service); err != nil {
		reportRejection(r, rs.at, err)
		return
	}
	if err := validateServerPort(rs.dest, service); err != nil {
		r.errorf(rs.at, "%v", err)
	}
}

// A proxy is a data plane that forwards connections in user space instead of using IPVS (--dataplane proxy). It
// supports only a subset of the features of IPVS.
type proxy interface {
	Unsupported(ipvs.Change) error
}

// usesProxy reports whether the data plane is a [proxy].
func (rt *runtime) usesProxy() bool {
	_, ok := rt.Kernel.(proxy)
	return ok
}

// unsupported returns an error if the data plane is a [proxy] that cannot apply a change.
func (rt *runtime) unsupported(c ipvs.Change) error {
	if p, ok := rt.Kernel.(proxy); ok {
		return p.Unsupported(c)
	}
	return nil
}

// validateDestination returns an error if the data plane would reject a real server in a service. It accepts every
// server of a monitor, because those are only checked and never get traffic.
func (rt *runtime) validateDestination(dest ipvs.Destination, service ipvs.Service) error {
	if service.IsMonitor() {
		return nil
	}
	validate := dest.ValidateForProxy
	needsIPVS := rt.forIPVS || service.FWMark > 0 || service.Protocol == ipvs.SCTP
	if needsIPVS {
		validate = dest.Validate
	}
	if err := validate(service); err != nil {
		return err
	}
	return rt.unsupported(ipvs.Change{Op: ipvs.AddDestination, Service: service, Destination: dest})
}

// settingFields maps each setting that package ipvs can reject to the field in which a policy writes it.
var settingFields = map[ipvs.Setting]string{
	ipvs.SettingOnePacket:      "one_packet",
	ipvs.SettingPersistence:    "persistence",
	ipvs.SettingNetmask:        "persistence_netmask",
	ipvs.SettingLowerThreshold: "lower_threshold",
	ipvs.SettingUpperThreshold: "upper_threshold",
	ipvs.SettingEncapsulation:  "tunnel",
}

// reportRejection records why the data plane would reject the virtual server or real server that is declared at a
// position. If a single setting is at fault, the error points to its field.
func reportRejection(r *errorReporter, at host.Position, err error) {
	var rejection *ipvs.Error
	if errors.As(err, &rejection) && rejection.Setting != "" {
		r.fieldErrorf(at, settingFields[rejection.Setting], "%v", err)
		return
	}
	r.errorf(at, "%v", err)
}
