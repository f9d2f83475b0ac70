//go:build kernel

package e2e

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

func (d *drill) directorHosts() []string {
	if d.site.alone {
		return []string{"lb1"}
	}
	return []string{"lb1", "lb2"}
}

func (d *drill) exampleFile(name string) string {
	dir := cmp.Or(os.Getenv("LUAVS_DRILL_EXAMPLE"), "../../../../examples/production")
	text, err := os.ReadFile(filepath.Join(dir, name))
	d.must(err)
	return string(text)
}

// install writes the files that all directors read.
func (d *drill) install() {
	d.policy("sorry.html", d.exampleFile("sorry.html"))
	d.must(os.Chmod(d.policy("pair.secret", strings.Repeat("s", 32)), 0o600))
	d.writeList(wholeFarm)
	d.writePolicy()
}

// writePolicy adapts the example to the site. Each version differs from the last, so the directors reload it.
func (d *drill) writePolicy() {
	text := d.exampleFile("policy.lua")
	edit := func(pattern, replacement string) {
		old := regexp.MustCompile(pattern)
		if !old.MatchString(text) {
			d.t.Fatalf("the example has no %s any more; adapt the drill", pattern)
		}
		text = old.ReplaceAllString(text, replacement)
	}
	edit(`(  real_server .*\n)+`, d.siteFields())
	edit(`/etc/luavs`, filepath.Join(d.dir, "policies"))
	edit(`https://`, "http://"+drillReceiver+"/")
	edit(`"ssh"`, `"/bin/true"`)                                     // Only the drill ends a fault.
	edit(`"0 3 `, fmt.Sprintf(`"0 %d `, (d.log.began.Hour()+12)%24)) // The result must not depend on the time of day.
	for _, field := range d.site.without {
		edit(`(?m)^  `+field+` += .*`, "")
	}
	if d.site.healthPort {
		edit(`check.http {`, fmt.Sprintf("$0 port = %d,", drillHealthPort))
	}
	if d.site.alone {
		edit(`(?ms)^(vrrp|share) .*?^}`, "")
	}
	d.policy("web.lua", fmt.Sprintln(d.inFamily(text), "--", time.Now()))
}

// siteFields returns the servers, and the fields that the site adds to the virtual server.
func (d *drill) siteFields() string {
	fields := d.site.fields + "\n"
	if d.site.direct {
		fields += `forward = "dr",`
	}
	if d.site.discovered {
		return fields + `servers_from = source.file { path = "/etc/luavs/servers.csv" },`
	}
	for _, n := range d.listed {
		fields += fmt.Sprintf("real_server '192.168.0.%d:80' { tags = { spare = %t } },\n", n, slices.Contains(restOfFarm, n))
	}
	return fields
}

// list replaces the list of servers.
func (d *drill) list(servers []int) {
	d.writeList(servers)
	d.onRepair(func() { d.writeList(wholeFarm) })
}

func (d *drill) writeList(servers []int) {
	d.listed = servers
	if !d.site.discovered {
		d.writePolicy()
		return
	}
	var list strings.Builder
	for _, n := range servers {
		fmt.Fprintf(&list, "192.168.0.%d:80\n", n)
	}
	d.policy("servers.csv", d.inFamily(list.String()))
}

// boot starts LuaVS on a director: the binary that the environment names for it, or else this one.
func (d *drill) boot(host string) {
	socket := filepath.Join(d.dir, host+".sock")
	args := []string{
		"run", "--director", host, "--listen", socket, "--state", filepath.Join(d.dir, host),
		"--allow-address", d.inFamily("10.0.0.1"), "--allow-address", d.inFamily("192.168.0.254"),
		"--allow-exec", "--allow-files", "/proc/sys/net", filepath.Join(d.dir, "policies"),
	}
	cmd := luavsOn(host, args...)
	if binary := os.Getenv("LUAVS_DRILL_" + strings.ToUpper(host)); binary != "" {
		cmd = exec.Command("ip", append([]string{"netns", "exec", host, binary}, args...)...)
	}
	d.daemons[host] = d.watch(cmd, socket)
}

// master returns the director whose kernel has the VIP, or the first if none has.
func (d *drill) master() string {
	isVIP := func(addr net.Addr) bool { return strings.HasPrefix(addr.String(), d.inFamily("10.0.0.1/")) }
	for _, host := range d.directorHosts() {
		var addrs []net.Addr
		d.on(host, func() (err error) {
			addrs, err = net.InterfaceAddrs()
			return err
		})
		if slices.ContainsFunc(addrs, isVIP) {
			return host
		}
	}
	return "lb1"
}

// standby returns the other director of a pair.
func (d *drill) standby() string {
	if d.master() == "lb1" {
		return "lb2"
	}
	return "lb1"
}

// command runs an operator's command. LuaVS may rightly refuse it during a fault, so the result is only noted.
func (d *drill) command(host string, args ...string) {
	output := d.daemons[host].output(args...)
	d.log.note("luavs %s on %s: %q", strings.Join(args, " "), host, output)
}

func (d *drill) yield() {
	master := d.master()
	d.daemons[master].order("yield", "pair")
	d.onRepair(func() { d.daemons[master].order("resume", "pair") })
}

// cutPower unplugs the master first, so that it cannot tell its peer.
func (d *drill) cutPower() {
	master := d.master()
	d.unplug("front", master)
	d.unplug("back", master)
	d.daemons[master].die(syscall.SIGKILL)
	d.onRepair(func() { d.boot(master) })
}
