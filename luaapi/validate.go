package luaapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/foreign"
)

// validateService reports settings of a virtual server that the kernel or the built-in proxy would reject.
func (ld *loader) validateService(d *declaredService) {
	spec := d.service.Spec
	schedulers := ipvs.Schedulers()
	if !slices.Contains(schedulers, spec.Scheduler) {
		ld.fieldErrorf(d.at, "scheduler", `field "scheduler": unknown scheduler %q%s`,
			spec.Scheduler, schedulerHint(spec.Scheduler, schedulers))
	}
	engines := []string{"sip"}
	if spec.PE != "" && !slices.Contains(engines, spec.PE) {
		ld.fieldErrorf(d.at, "pe", `field "pe": unknown persistence engine %q%s; there is "sip"`,
			spec.PE, args.Hint(spec.PE, engines))
	}

	// After an error in the table, spec is incomplete, and validating it would only add misleading errors.
	if !d.isValid {
		return
	}
	change := ipvs.Change{Op: ipvs.AddService, Service: spec}
	if err := cmp.Or(spec.Validate(), ld.rt.unsupported(change)); err != nil {
		ld.reportRejection(d.at, err)
	}
}

// schedulerHint returns a suffix for the error about an unknown scheduler. It suggests the IPVS equivalent of an
// HAProxy algorithm, or else a similar known name.
func schedulerHint(name string, known []string) string {
	if counterpart, ok := foreign.HAProxySchedulers[name]; ok {
		return fmt.Sprintf(" (write %q)", counterpart)
	}
	return args.Hint(name, known)
}

// A proxy is a data plane that forwards connections in user space instead of using IPVS (--dataplane proxy). It
// supports only a subset of the features of IPVS.
type proxy interface {
	Unsupported(ipvs.Change) error
}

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
	if err := dest.Validate(service); err != nil {
		return err
	}
	return rt.unsupported(ipvs.Change{Op: ipvs.AddDestination, Service: service, Destination: dest})
}

func (ld *loader) validateServer(rs *realServer, service ipvs.Service) {
	if !rs.isValid {
		return
	}
	if err := ld.rt.validateDestination(rs.dest, service); err != nil {
		ld.reportRejection(rs.at, err)
		return
	}
	if err := validateServerPort(rs.dest, service); err != nil {
		ld.errorf(rs.at, "%v", err)
	}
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
func (ld *loader) reportRejection(at host.Position, err error) {
	var rejection *ipvs.Error
	if errors.As(err, &rejection) && rejection.Setting != "" {
		ld.fieldErrorf(at, settingFields[rejection.Setting], "%v", err)
		return
	}
	ld.errorf(at, "%v", err)
}
