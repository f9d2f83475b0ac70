//go:build kernel

package e2e

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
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
	d.policy("secrets.yaml", d.secrets())
	d.writeList(wholeFarm)
	d.writePolicy()
}

// An exampleText is a file of the example that the drill is adapting.
type exampleText struct {
	t    *testing.T
	text string
}

func (e *exampleText) edit(pattern, replacement string) {
	old := regexp.MustCompile(pattern)
	if !old.MatchString(e.text) {
		e.t.Fatalf("the example has no %s any more; adapt the drill", pattern)
	}
	e.text = old.ReplaceAllString(e.text, replacement)
}

// writePolicy adapts the example to the site. Each version differs from the last, so the directors reload it.
func (d *drill) writePolicy() {
	policy := exampleText{d.t, d.exampleFile("policy.lua")}
	policy.edit(`(  { name = "web.*\n)+`, d.declaredServers())
	policy.edit(`{ name = server.name }`, "{ tags = { spare = server.spare }, "+d.site.serverFields+" }")
	policy.edit(`vrrp "pair" {`, "$0 "+d.site.vrrpFields)
	policy.edit(`local fields = {`, "$0 "+d.siteFields())
	policy.edit(`/etc/luavs`, filepath.Join(d.dir, "policies"))
	policy.edit(`"ssh"`, `"/bin/true"`) // Only the drill ends a fault.
	for _, field := range d.site.without {
		policy.edit(`(?m)^    `+field+` += .*`, "")
	}
	if !d.site.https {
		policy.edit(`serve\("https".*`, "")
	}
	if !d.site.patient {
		policy.edit(`fail_open = true,`, `fail_open = false,`)
		policy.edit(`every = "3s"`, `every = "5s", fastinter = "1s", timeout = "1s"`)
	}
	if d.site.proxied {
		policy.edit(`{ gateway, .*`, "")
		policy.edit(`sync = .*`, "")
		policy.edit(`(?ms)^  track = .*?^  },`, "")
	}
	if len(d.fault.promises) > 0 {
		policy.edit(`("note" then return) false`, `$1 { event_action = "note", payload = { summary = message.subject } }`)
	}
	if d.site.direct {
		policy.edit(`"nat"`, `"dr"`)
	}
	if d.site.ipv6 {
		policy.edit(`"%s:%d"`, `"[%s]:%d"`)
	}
	if d.site.healthPort {
		policy.edit(`web_check {`, fmt.Sprintf("$0 port = %d,", drillHealthPort))
	}
	if d.site.alone {
		policy.edit(`(?ms)^(vrrp|share) .*?^}`, "")
	}
	if d.site.witnessed {
		policy.edit(`(?ms)^notify.webhook .*?^}`, "")
	}
	d.policy("web.lua", fmt.Sprintln(d.inFamily(policy.text), "--", time.Now()))
}

// siteFields returns the fields that the site adds to the virtual server.
func (d *drill) siteFields() string {
	if d.site.discovered {
		return d.site.fields + `servers_from = source.file { path = "/etc/luavs/servers.csv" },`
	}
	return d.site.fields
}

func (d *drill) declaredServers() (rows string) {
	if d.site.discovered {
		return ""
	}
	for _, n := range d.listed {
		rows += fmt.Sprintf("{ ip = '192.168.0.%d', spare = %t },\n", n, slices.Contains(restOfFarm, n))
	}
	return rows
}

// secrets returns the example's secrets, with the drill as the pager and the chat.
func (d *drill) secrets() string {
	secrets := exampleText{d.t, d.exampleFile("secrets.yaml")}
	secrets.edit(`https://`, "http://"+drillReceiver+"/")
	return secrets.text
}

// The witness and its reference have two of the addresses behind the router.
const (
	witnessAddress   = "198.51.100.254"
	witnessReference = "203.0.113.254:80"
)

// bootWitness starts the witness behind the router, among the clients.
func (d *drill) bootWitness() {
	policy := exampleText{d.t, d.exampleFile("witness.lua")}
	policy.edit(`headers = headers,`, `$0 source = "`+witnessAddress+`",`)
	policy.edit(`http.get\(reference, {`, `$0 source = "`+witnessAddress+`",`)
	policy.edit(`https://reference[^"]*`, "http://"+witnessReference+"/")
	d.serve("client", witnessReference, http.NotFoundHandler())
	if !d.site.https {
		policy.edit(`real_server.*"https".*`, "")
	}
	path, socket := filepath.Join(d.dir, "witness.lua"), filepath.Join(d.dir, "witness.sock")
	d.must(os.WriteFile(path, []byte(policy.text), 0o644))
	d.must(os.WriteFile(filepath.Join(d.dir, "secrets.yaml"), []byte(d.secrets()), 0o600))
	d.serve("client", drillReceiver, d.log)
	d.watch(luavsOn("client", "run", "--dataplane", "memory", "--listen", socket, "--state", filepath.Join(d.dir, "witness"), path), socket)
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
	if d.site.proxied {
		args = append(args, "--dataplane", "proxy", "--proxy-vips")
	}
	cmd := luavsOn(host, args...)
	if binary := os.Getenv("LUAVS_DRILL_" + strings.ToUpper(host)); binary != "" {
		cmd = exec.Command("ip", append([]string{"netns", "exec", host, binary}, args...)...)
	}
	if d.site.maxFiles > 0 {
		limited := exec.Command("prlimit", append([]string{fmt.Sprint("--nofile=", d.site.maxFiles)}, cmd.Args...)...)
		limited.Env = cmd.Env
		cmd = limited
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
