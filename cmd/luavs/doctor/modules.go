package doctor

import (
	"bytes"
	"os"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

const installModules = "If that fails, install the modules of the running kernel. In a container, run it on the host."

func modulesOf(s ipvs.Service) (all []string) {
	if s.Scheduler != "" && s.Scheduler != "none" {
		all = append(all, "ip_vs_"+s.Scheduler)
	}
	if s.PE != "" {
		all = append(all, "ip_vs_pe_"+s.PE)
	}
	return all
}

func isLoaded(module string) bool {
	_, err := os.Stat("/sys/module/" + module)
	return err == nil
}

// readModules finds the modules that the kernel could not load on demand, without loading any.
func (f *Facts) readModules(site Site, run firewall.Runner) {
	f.missingModules = map[string]string{}
	settled := map[string]bool{}
	for _, entry := range f.table {
		for _, module := range modulesOf(entry.Service) {
			settled[module] = true
		}
	}
	for _, s := range site.Services {
		for _, module := range modulesOf(s.Service) {
			if !isLoaded(module) && !settled[module] && !f.noIPVS {
				settled[module] = true
				f.missingModules[module] = f.whyNotLoadable(module, run)
			}
		}
	}
}

func (f *Facts) whyNotLoadable(module string, run firewall.Runner) string {
	steps, err := run("modprobe", "--show-depends", module)
	if err != nil {
		if _, err := run("modprobe", "--show-depends", "ip_vs"); err != nil { // as in a container
			f.missed("whether "+module+" can be loaded", err)
			return ""
		}
		return "modprobe does not find it"
	}
	loader, err := os.ReadFile("/proc/sys/kernel/modprobe")
	switch {
	case bytes.Contains(steps, []byte("builtin "+module)):
	case f.sysctls[modulesDisabled] != 0:
		return f.show(modulesDisabled) + " until the next boot"
	case err == nil && len(bytes.TrimSpace(loader)) == 0:
		return "kernel.modprobe is empty"
	case bytes.Contains(steps, []byte("install ")) && !bytes.Contains(steps, []byte(module)):
		return "an install line in modprobe.d disables it"
	}
	return ""
}

func (e *ruleContext) ipvsModule() {
	if e.noIPVS {
		e.report(Finding{
			Name: ModuleMissing, Severity: Problem,
			Effect: "No client is served.", Evidence: "the kernel has no IPVS",
			Fix: []string{"modprobe ip_vs"}, Advice: installModules,
		})
	}
}

func (e *ruleContext) serviceModules() {
	for _, module := range modulesOf(e.service.Service) {
		if why := e.missingModules[module]; why != "" {
			e.report(Finding{
				Name: ModuleMissing, Severity: e.problemIf(true),
				Effect:   "Clients are not served as declared, because the kernel rejects the virtual server.",
				Evidence: module + " is not loaded, and " + why,
				Fix:      []string{command("modprobe --ignore-install", module)}, Advice: installModules,
			})
		}
	}
}
