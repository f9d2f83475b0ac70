package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"luavs/internal/files/regularfile"
	"luavs/ipvs"
)

// bootSettings are what sysctl.d(5) and modules-load.d(5) apply at the next boot.
type bootSettings struct {
	sysctls   map[sysctl]string // the keys may be patterns
	loadsIPVS bool
}

func readBootSettings(root string) (*bootSettings, error) {
	assignments, errSysctls := bootLines(root, "sysctl.d")
	modules, errModules := bootLines(root, "modules-load.d")
	if err := errors.Join(errSysctls, errModules); err != nil {
		return nil, err
	}
	_, err := os.Stat(filepath.Join(root, "sys/module/ip_vs/initstate"))
	builtIn := err != nil
	b := &bootSettings{sysctls: map[sysctl]string{}}
	b.loadsIPVS = builtIn || slices.ContainsFunc(modules, func(line string) bool { return strings.HasPrefix(line, "ip_vs") })
	for _, line := range assignments {
		key, value, _ := strings.Cut(strings.TrimPrefix(line, "-"), "=")
		if strings.HasPrefix(key, "net.") {
			key = swapSeparators.Replace(key)
		}
		s := sysctl(strings.TrimSpace(key))
		if s == allLinks.ipv4("forwarding") {
			s = ipv4Forward
		}
		b.sysctls[s] = strings.TrimSpace(value)
	}
	return b, nil
}

// bootLines returns the lines of the files in a configuration directory. Like systemd, it reads /etc/sysctl.conf and
// /etc/modules only if a link there leads to them.
func bootLines(root, directory string) (lines []string, err error) {
	const maxFile = 1 << 20
	byName := map[string]string{}
	for _, base := range []string{"lib", "usr/lib", "usr/local/lib", "etc"} { // /run does not survive
		files, _ := filepath.Glob(filepath.Join(root, base, directory, "*.conf"))
		for _, file := range files {
			byName[filepath.Base(file)] = file
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		target, err := filepath.EvalSymlinks(byName[name])
		if errors.Is(err, fs.ErrNotExist) || target == os.DevNull {
			continue
		}
		text, err := regularfile.Read(byName[name], maxFile)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines, nil
}

func (b *bootSettings) sets(s sysctl, value int) bool {
	want := strconv.Itoa(value)
	if got, explicit := b.sysctls[s]; explicit {
		return got == want
	}
	for pattern, got := range b.sysctls {
		if matches, _ := filepath.Match(string(pattern), string(s)); matches && got == want {
			return true
		}
	}
	return false
}

// reliedOn returns the sysctls that are off by default, and that matter to the site if they are on.
func (e *ruleContext) reliedOn() map[sysctl]bool {
	all := map[sysctl]bool{vsConntrack: true, vsExpireNodest: true, vsExpireDrained: true, vsBackupOnly: true}
	if e.sysctls[vsConntrack] != 0 {
		all[conntrackLiberal] = true
	}
	for _, s := range e.site.Services {
		for _, d := range e.remoteServers(s) {
			l := e.routeTo(d.Addr.Addr()).link
			switch {
			case d.Forward != ipvs.NAT:
				accept, _ := e.effective(l, "accept_local")
				all[accept] = true
			case s.Family == ipvs.INET6:
				all[ipv6Forward] = true
			case e.isOff(ipv4Forward):
				all[l.ipv4("forwarding")] = true
			default:
				all[ipv4Forward] = true
			}
		}
	}
	return all
}

func (e *ruleContext) nextBoot() {
	if e.boot == nil {
		return
	}
	for s := range e.reliedOn() {
		value := e.sysctls[s]
		var causes, fix []string
		if !e.boot.sets(s, value) {
			causes = append(causes, "sysctl.d does not set that")
			fix = append(fix, command("echo", fmt.Sprintf("%v=%d", s, value))+" >>/etc/sysctl.d/zz-luavs.conf")
		}
		if strings.HasPrefix(string(s), "net/ipv4/vs/") && !e.boot.loadsIPVS {
			causes = append(causes, "ip_vs is not loaded before sysctl.d is applied")
			fix = append(fix, "echo ip_vs >>/etc/modules-load.d/ip_vs.conf")
		}
		if value != 0 && fix != nil {
			e.report(Finding{
				Name: NotPersistent, Severity: Hint,
				Effect:   "Clients may fail after the next reboot, which resets a sysctl.",
				Evidence: e.show(s) + ", but " + strings.Join(causes, ", and "),
				Fix:      fix, Advice: "This is not needed if a policy or your network manager sets it.",
			})
		}
	}
}
