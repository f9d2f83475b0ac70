package doctor

import (
	"errors"
	"testing"
)

func TestWhichModulesCannotBeLoaded(t *testing.T) {
	const module = "ip_vs_imaginary"
	for _, tt := range []struct {
		name         string
		known        map[string]string // what modprobe prints for each module
		noIPVS, want bool
	}{
		{name: "built in", known: map[string]string{module: "builtin " + module}},
		{name: "loading is disabled", known: map[string]string{module: "insmod " + module + ".ko"}, want: true},
		{name: "not installed", known: map[string]string{"ip_vs": ""}, want: true},
		{name: "IPVS itself is missing", known: map[string]string{"ip_vs": ""}, noIPVS: true},
		{name: "a container has no modules"},
	} {
		s := newScene()
		s.service.Scheduler = "imaginary"
		s.sysctls[modulesDisabled] = 1
		s.noIPVS = tt.noIPVS
		modprobe := func(_ string, args ...string) ([]byte, error) {
			steps, isKnown := tt.known[args[len(args)-1]]
			if !isKnown {
				return nil, errors.New("not found")
			}
			return []byte(steps), nil
		}

		s.readModules(s.site, modprobe)

		if got := s.missingModules[module] != ""; got != tt.want {
			t.Errorf("%s: the module is missing: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
