//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// An operatedPair is examples/pair on directors that follow the commands of the manual. Each director has a directory
// that stands for its root, and the test takes the place of systemd.
type operatedPair struct {
	*pairExample
	master, backup *director
}

func newOperatedPair(t *testing.T) *operatedPair {
	p := &operatedPair{pairExample: newPairExample(t, func(policy string) string { return policy })}
	p.loadIPVS()
	p.lab.client = &http.Client{Timeout: clientTimeout, Transport: p.browser.Transport}
	p.program("ssh", `cd "../${1#root@}" && shift && exec "$@"`)
	t.Setenv("PATH", p.dir+":"+os.Getenv("PATH"))
	p.policy("pair.secret", "") // the policy names the secret of withSecret instead
	for _, d := range p.lb {
		p.installPackage(d)
		p.shellOn(d, "ln -s ../policies site")
		p.followRecipe(d, "pair-director")
	}
	p.master, p.backup = p.awaitMaster()
	p.backup.awaitReady()
	return p
}

// pathOn returns the path of a director's file.
func (p *operatedPair) pathOn(d *director, name string) string {
	return filepath.Join(p.dir, d.name, name)
}

// installPackage creates the directories that a machine with the package has.
func (p *operatedPair) installPackage(d *director) {
	for _, name := range []string{"etc/luavs", "etc/default", "etc/sysctl.d"} {
		err := os.MkdirAll(p.pathOn(d, name), 0o755)
		if err != nil {
			p.t.Fatal(err)
		}
	}
}

// followRecipe runs a block of the page on a director, except for the commands that would change this machine.
// edits are pairs of old and new text.
func (p *operatedPair) followRecipe(d *director, marker string, edits ...string) {
	p.t.Helper()
	block := recipe(doctest.Snippet(p.t, failoverPage, marker)).with(p.t, edits...)
	inOwnRoot := strings.NewReplacer(" /etc", " etc", " -g luavs", "")
	var script string
	for line := range strings.Lines(string(block)) {
		program, args, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch program {
		case "apt-get", "userdel":
		case "systemctl":
			p.shellOn(d, script)
			script = ""
			p.systemctl(d, args)
		default:
			script += inOwnRoot.Replace(line)
		}
	}
	p.shellOn(d, script)
}

// shellOn runs shell commands in a director's network and root, and returns their output.
func (p *operatedPair) shellOn(d *director, script string) string {
	p.t.Helper()
	cmd := exec.Command("ip", "netns", "exec", d.name, "sh", "-ec", script)
	cmd.Dir = p.pathOn(d, "")
	cmd.Env = append(os.Environ(), "LUAVS_LISTEN="+p.pathOn(d, "luavs.sock"), "LUAVS_TEST_FLAGS="+p.pathOn(d, "etc/default/luavs"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("on %s:\n%s\n%v\n%s", d.name, script, err, out)
	}
	return string(out)
}

func (p *operatedPair) systemctl(d *director, args string) {
	p.t.Helper()
	switch args {
	case "enable luavs":
	case "enable --now luavs":
		p.startUnit(d)
	case "disable --now luavs":
		d.luavs.end()
	case "restart luavs":
		if d.luavs != nil {
			d.luavs.end()
		}
		p.startUnit(d)
	default:
		p.t.Fatalf("the test cannot simulate systemctl %s", args)
	}
}

// startUnit starts a director's daemon with only the permissions that its LUAVS_FLAGS give.
func (p *operatedPair) startUnit(d *director) {
	p.t.Helper()
	socket := p.pathOn(d, "luavs.sock")
	args := []string{"run", "--director", d.name, "--listen", socket, "--state", p.pathOn(d, "state")}
	flags := p.shellOn(d, ". etc/default/luavs; echo $LUAVS_FLAGS")
	args = append(args, strings.Fields(flags)...)
	args = append(args, p.pathOn(d, "etc/luavs"))
	d.luavs = p.watch(luavsOn(d.name, args...), socket)
}

// followOnBackupFirst runs a block that restarts LuaVS on both directors, which swaps their roles.
func (p *operatedPair) followOnBackupFirst(marker string) {
	p.t.Helper()
	p.followRecipe(p.backup, marker)
	p.handOverBy(marker)
}

// handOverBy runs a block on the master that makes the backup take over.
func (p *operatedPair) handOverBy(marker string) {
	p.t.Helper()
	p.backup.awaitReady()
	p.followRecipe(p.master, marker)
	p.master, p.backup = p.backup, p.master
	p.master.says("vrrp web, master", "status", "--all")
	p.backup.awaitReady()
}

// awaitReady waits until a backup could take over.
func (d *director) awaitReady() {
	d.t.Helper()
	d.says("is master; this director is eligible", "status", "--all") // it has heard the master
	d.says("is in sync", "status", "--all")
	d.says("exit 0", "fit", "--strict")
}

func (p *operatedPair) drainWeb1() {
	p.t.Helper()
	p.master.luavs.order("drain", "web1", "--deadline", "0s", "--wait-cluster")
}

// expectServedBy waits until a series of requests succeeds and reaches all the named servers. No other server may get
// a request meanwhile.
func (p *operatedPair) expectServedBy(addr string, servers ...string) {
	p.t.Helper()
	const requests = 20
	servertest.Await(p.t, func() error {
		served := map[string]int{}
		for range requests {
			name, err := p.askAt(addr)
			if err != nil {
				return err
			}
			if !slices.Contains(servers, name) {
				p.t.Fatalf("%s is served by %q, want only %q", addr, name, servers)
			}
			served[name]++
		}
		return servertest.Want(len(served) == len(servers), "%s is served by %v, want %q", addr, served, servers)
	})
}

// expectGone checks that no director has an address, and that the client is not served there.
func (p *operatedPair) expectGone(vip string) {
	p.t.Helper()
	for _, d := range p.lb {
		eventually(p.t, d.name+" has removed "+vip, func() bool { return p.shellOn(d, "ip addr show to "+vip) == "" })
	}
	name, err := p.askAt(net.JoinHostPort(vip, "80"))
	if err == nil {
		p.t.Errorf("%s still serves %s", name, vip)
	}
}

// One pair goes through all recipes. Each of them begins with web1 drained.
func TestExtendedKernelPairRecipes(t *testing.T) {
	p := newOperatedPair(t)
	p.expectServedBy("10.0.0.1:80", "web1", "web2")
	p.drainWeb1()

	p.rebuildDirector()
	p.changeVIP()
	p.addIPv6VIP()
	p.removeLuaVS()
}

func (p *operatedPair) rebuildDirector() {
	lost := p.lb[1] // the page copies from lb1
	if p.master == lost {
		p.handOverBy("pair-failover")
	}
	lost.luavs.die(syscall.SIGKILL)
	p.shellOn(lost, `rm -r etc state; sysctl -w net.ipv4.ip_forward=0
		ipvsadm --clear; ipvsadm --stop-daemon master; ipvsadm --stop-daemon backup`)
	p.installPackage(lost)

	p.followRecipe(lost, "pair-rebuild")

	p.handOverBy("pair-failover")
	p.expectServedBy("10.0.0.1:80", "web2")
}

func (p *operatedPair) changeVIP() {
	p.master.luavs.order("close", "https", "--deadline", "0s")
	p.backup.says("closed by root", "status")

	p.followOnBackupFirst("pair-allow-vip")
	p.expectServedBy("10.0.0.1:80", "web2")
	p.followRecipe(p.master, "pair-change-vip")
	p.followRecipe(p.backup, "pair-change-vip")

	p.expectGone("10.0.0.1")
	p.expectServedBy("10.0.0.5:80", "web2") // the drain continues
	p.backup.says("closed by root", "status")
	p.master.luavs.order("reopen", "https")
	p.awaitPage("https://10.0.0.5/", "web")
	p.handOverBy("pair-failover")
	p.expectServedBy("10.0.0.5:80", "web2")
}

func (p *operatedPair) addIPv6VIP() {
	const vip = "[2001:db8::1]:80"
	p.ip("-n client", "addr add 2001:db8::9/64 dev eth0 nodad")
	for i, d := range p.lb {
		p.ip("-n "+d.name, "addr add 2001:db8::%d/64 dev eth0 nodad\naddr add fd00::f%[1]d/64 dev eth1 nodad", i+2)
		p.ip(fmt.Sprint("-n web", i+1), "addr add fd00::%d/64 dev eth1 nodad\nroute add default via fd00::fe", i+1)
	}
	addresses := strings.Split(doctest.Snippet(p.t, failoverPage, "pair-ipv6-addresses"), "`")[1]
	const lastAddress = "-- NAT: the servers' default gateway\n"
	policy := recipe(p.shellOn(p.master, "cat etc/luavs/policy.lua")).with(p.t, lastAddress, lastAddress+addresses)
	policy += recipe(doctest.Snippet(p.t, failoverPage, "pair-ipv6-policy"))

	p.followOnBackupFirst("pair-allow-ipv6")
	for _, d := range p.lb {
		checktest.Write(p.t, p.pathOn(d, "etc/luavs/policy.lua"), []byte(policy))
	}
	p.reload()

	p.expectServedBy(vip, "web1", "web2") // the earlier drain does not cover it
	p.expectServedBy("10.0.0.5:80", "web2")
	p.master.luavs.expectNoAlarm()
	p.drainWeb1()
	p.handOverBy("pair-failover")
	p.expectServedBy(vip, "web2")
	p.expectServedBy("10.0.0.5:80", "web2")
}

func (p *operatedPair) removeLuaVS() {
	addresses := []string{"10.0.0.5", "192.168.0.254", "2001:db8::1", "fd00::fe"}
	listAll := []string{"10.0.0.1 192.168.0.254", strings.Join(addresses, " ")}

	p.followRecipe(p.backup, "pair-remove", listAll...)
	p.expectServedBy("10.0.0.5:80", "web2")
	p.followRecipe(p.master, "pair-remove", listAll...)

	for _, address := range addresses {
		p.expectGone(address)
	}
	for _, d := range p.lb {
		left := p.shellOn(d, "ipvsadm --save -n; ipvsadm --list --daemon; ls etc/sysctl.d")
		if left != "" {
			p.t.Errorf("%s still has:\n%s", d.name, left)
		}
		own := p.shellOn(d, "ip -4 -oneline addr show scope global")
		if strings.Count(own, "\n") != 2 {
			p.t.Errorf("%s has the addresses\n%swant its own on eth0 and eth1", d.name, own)
		}
	}
}
