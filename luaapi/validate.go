package luaapi

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/foreign"
)

// validateService notes settings of a service that the kernel would reject.
func (ld *loader) validateService(d *declaredService) {
	spec := d.service.Spec
	if known := ipvs.Schedulers(); !slices.Contains(known, spec.Scheduler) {
		ld.note(d.at, []string{"scheduler"}, `field "scheduler": unknown scheduler %q%s`, spec.Scheduler, schedulerHint(spec.Scheduler, known))
	}
	if known := []string{"sip"}; spec.PE != "" && !slices.Contains(known, spec.PE) {
		ld.note(d.at, []string{"pe"}, `field "pe": unknown persistence engine %q%s; there is "sip"`, spec.PE, args.Hint(spec.PE, known))
	}
	if d.clean {
		ld.noteRejection(d.at, cmp.Or(spec.Validate(), ld.rt.unsupported(ipvs.Change{Op: ipvs.AddService, Service: spec})))
	}
}

func schedulerHint(name string, known []string) string {
	if counterpart, ok := foreign.HAProxySchedulers[name]; ok {
		return fmt.Sprintf(" (write %q)", counterpart)
	}
	return args.Hint(name, known)
}

// A proxy is a data plane without the kernel. It cannot do all that IPVS can.
type proxy interface {
	Unsupported(ipvs.Change) error
}

func (rt *runtime) proxied() bool {
	_, ok := rt.Kernel.(proxy)
	return ok
}

// unsupported returns why the data plane cannot do a change that IPVS can, or nil.
func (rt *runtime) unsupported(c ipvs.Change) error {
	if p, ok := rt.Kernel.(proxy); ok {
		return p.Unsupported(c)
	}
	return nil
}

// checkDestination returns why a destination does not fit its service, or nil.
func (rt *runtime) checkDestination(d ipvs.Destination, of ipvs.Service) error {
	if of.IsMonitor() {
		return nil
	}
	return cmp.Or(d.Validate(of), rt.unsupported(ipvs.Change{Op: ipvs.AddDestination, Service: of, Destination: d}))
}

// validateServer notes settings of a real server that do not fit its virtual server.
func (ld *loader) validateServer(rs *realServer, of ipvs.Service) {
	d := rs.dest
	if !rs.clean {
		return
	}
	if err := ld.rt.checkDestination(d, of); err != nil {
		ld.noteRejection(rs.at, err)
		return
	}
	if err := checkPort(d, of); err != nil {
		ld.note(rs.at, nil, "%v", err)
	}
}

// faultFields maps the first words of a rejection to the field that it concerns.
var faultFields = []struct{ words, field string }{
	{"netmask", "persistence_netmask"},
	{"one-packet", "one_packet"},
	{"persistence", "persistence"},
	{"lower threshold", "lower_threshold"},
	{"upper threshold", "upper_threshold"},
	{"encapsulation", "tunnel"},
	{"gue", "tunnel"},
	{"gre", "tunnel"},
	{"ipip", "tunnel"},
}

// noteRejection notes why the kernel would reject a service or a destination.
func (ld *loader) noteRejection(at host.Position, err error) {
	if err == nil {
		return
	}
	text, about := err.Error(), err.Error()
	var refused *ipvs.Error
	if errors.As(err, &refused) {
		about = refused.Reason
	}
	for _, r := range faultFields {
		if strings.HasPrefix(about, r.words) {
			ld.note(at, []string{r.field}, "%s", text)
			return
		}
	}
	ld.note(at, nil, "%s", text)
}
