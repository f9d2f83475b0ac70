//go:build kernel

package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/luaapi/importer"
)

// The clock of User Mode Linux leaves out other work on the host, but counts the time that a program takes to start.
// make kernel speeds up the guest, so that a master restarts well before its backup takes over.
const (
	unnoticed = 100 * time.Millisecond
	anyTime   = time.Hour
)

var inFull = flag.Bool("failover", false, "run the tests of vrrp with all repetitions, and with keepalived for comparison")

func repetitions(usual, full int) int {
	if *inFull {
		return full
	}
	return usual
}

func vrrpPolicy(fields string) string {
	return `vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" }, peers = { "10.0.0.2", "10.0.0.3" }, ` + fields + ` }`
}

func vrrpConf(vip, lines string) string {
	return "vrrp_instance web {\ninterface eth0\nvirtual_router_id 51\nnopreempt\nvirtual_ipaddress {\n" + vip + "\n}\n" + lines + "\n}\n"
}

// withPairs runs a test with two LuaVS, and for comparison with two keepalived.
func withPairs(t *testing.T, every string, test func(*pair)) {
	for _, program := range []string{"LuaVS", "keepalived"}[:repetitions(1, 2)] {
		t.Run(program, func(t *testing.T) {
			p := newPair(t, "10.0.0.1")
			p.policy("web.lua", vrrpPolicy("lifetime = 5, every = "+every))
			for i, d := range p.lb {
				if program == "keepalived" {
					d.conf = vrrpConf("10.0.0.1", fmt.Sprintf("version 3\nadvert_int %s\nunicast_peer { 10.0.0.%d }", every, 3-i))
				}
			}
			p.bootBoth()
			test(p)
		})
	}
}

func (p *pair) bootBoth() {
	o := p.observe(4*time.Second, func() { p.lb[0].boot(); p.lb[1].boot() })
	p.expect("both boot", o, outcome{anyTime, 1100 * time.Millisecond, 2})
	if p.lb[0].holds() == p.lb[1].holds() && p.lb[1].conf == "" {
		p.t.Error("not one master after 4 s")
	}
}

func (p *pair) stopMaster() {
	master, _ := p.roles()
	limit := outcome{unnoticed, unnoticed, 1}
	if master.conf != "" {
		limit.gap = time.Second
	}
	p.expect("master stops", p.observe(time.Second, func() { master.signal(syscall.SIGTERM) }), limit)
	p.expect("it starts again", p.observe(5*time.Second, master.boot), outcome{})
}

func (p *pair) cutMaster(limit time.Duration) {
	master, _ := p.roles()
	p.expect("master loses power", p.observe(limit+time.Second, func() { master.cut("outer") }), outcome{limit, anyTime, 1})
	master.mend("outer")
}

func TestKernelVRRPSurvivesTheMaster(t *testing.T) {
	withPairs(t, "1", func(p *pair) {
		p.stopMaster()
		p.stopMaster()
		p.cutMaster(3800 * time.Millisecond)

		master, _ := p.roles()
		p.expect("killed, back after 1 s", p.observe(6*time.Second, func() {
			master.signal(syscall.SIGKILL)
			<-time.After(time.Second)
			master.boot()
		}), outcome{})

		master, _ = p.roles()
		if master.conf == "" {
			p.expect("its worker is killed", p.observe(6*time.Second, func() { p.sh("pkill -9 -P %d", master.luavs.cmd.Process.Pid) }), outcome{})
		}

		master, backup := p.roles()
		p.expect("killed for 12 s", p.observe(12*time.Second, func() { master.signal(syscall.SIGKILL) }), outcome{unnoticed, 5 * time.Second, 1})
		master.boot()

		p.roles()
		p.expect("address deleted", p.observe(5*time.Second, func() { p.ip("-n "+backup.name, "addr del 10.0.0.1/32 dev eth0") }), outcome{1100 * time.Millisecond, 0, 0})

		for moves, name := range []string{"frozen for 5 s", "the same, with prefer"} {
			master, _ = p.roles()
			p.expect(name, p.observe(3*time.Second, func() {
				master.signal(syscall.SIGSTOP)
				<-time.After(5 * time.Second)
				master.signal(syscall.SIGCONT)
			}), outcome{unnoticed, 4 * time.Second, 1 + moves})
			p.policy("web.lua", vrrpPolicy(`prefer = "10.0.0.2"`))
		}
		if p.lb[0].conf == "" && !p.lb[0].holds() {
			p.t.Error("the preferred director is not master")
		}
	})
}

func TestExtendedKernelVRRPSplitsAndBoots(t *testing.T) {
	withPairs(t, "1", func(p *pair) {
		right := 0
		for phase := range 20 {
			master, _ := p.roles()
			master.cut("outer")
			<-time.After(5*time.Second + time.Duration(phase)*50*time.Millisecond)
			master.mend("outer")
			<-time.After(time.Second + unnoticed)
			if o := p.observe(3*unnoticed, func() {}); o.gap < unnoticed && o.both == 0 {
				right++
			}
		}
		p.t.Logf("| after a split, %d of 20 clients reach the master |", right)
		if right < 20 && p.lb[0].conf == "" {
			p.t.Fail()
		}
		for range repetitions(1, 19) {
			for _, d := range p.lb {
				d.signal(syscall.SIGKILL)
				p.sh("ip -n %s addr flush to 10.0.0.1/32", d.name)
			}
			p.bootBoth()
		}
	})
}

func TestExtendedKernelVRRPWithFastAdverts(t *testing.T) {
	withPairs(t, "0.1", func(p *pair) { p.cutMaster(500 * time.Millisecond) })
}

// A partner is the configuration of a keepalived.
type partner struct{ name, vip, lines string }

func TestKernelVRRPBesideKeepalived(t *testing.T) {
	besideKeepalived(t, []partner{
		{"v2 password", "10.0.0.1", "authentication {\nauth_type PASS\nauth_pass 123456789\n}"},
		{"IPv6", "fd00::1", "version 3\nunicast_ttl 255\nunicast_src_ip fd00::3\nunicast_peer { fd00::2 }"},
	})
}

func TestExtendedKernelVRRPBesideKeepalived(t *testing.T) {
	besideKeepalived(t, []partner{
		{"v3", "10.0.0.1", "version 3\nunicast_src_ip 10.0.0.3\nunicast_peer { 10.0.0.2 }"},
		{"v2 multicast", "10.0.0.1", ""},
		{"IPv6 multicast", "fd00::1", "version 3"},
	})
}

// besideKeepalived has LuaVS run what it has imported from the configuration of its partner.
func besideKeepalived(t *testing.T, partners []partner) {
	for _, c := range partners {
		t.Run(c.name, func(t *testing.T) {
			p := newPair(t, c.vip)
			p.lb[1].conf = vrrpConf(c.vip, c.lines)
			p.importPolicy(p.lb[1].conf)
			p.bootBoth()
			p.stopMaster()
			p.stopMaster()
			p.cutMaster(3800 * time.Millisecond)
			p.roles()
		})
	}
}

func (p *pair) importPolicy(conf string) {
	made, err := importer.Import([]string{p.program("keepalived.conf", conf)}, importer.Options{})
	if err != nil {
		p.t.Fatal(err)
	}
	p.policy("vrrp.lua", made.Text())
}

func TestExtendedKernelVRRPStaysWhereItIs(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	t.Setenv("GOMEMLIMIT", "120MiB") // User Mode Linux kills a process that has more pages than its host allows mappings
	policy := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" } ` + vrrpPolicy("every = 0.1")
	p.policy("web.lua", policy)
	p.bootBoth()
	master, _ := p.roles()
	p.expect("100 reloads", p.observe(time.Second, func() {
		for i := range 100 {
			p.policy("web.lua", fmt.Sprint(policy, " -- ", i))
			master.says("reloaded", "reload")
		}
		p.policy("web.lua", strings.Replace(policy, `"10.0.0.1"`, `"10.0.0.1", "10.0.0.77"`, 1))
	}), outcome{})
	p.sh("ip -n %s addr | grep 10.0.0.77", master.name)

	p.expect("wrong adverts", p.observe(0, p.sendWrongAdverts), outcome{})
	if n := strings.Count(master.luavs.logged(), "ignored an advert"); n != 1 {
		t.Errorf("%d lines about ignored adverts", n)
	}

	hostile, _ := filepath.Glob("../../../../luaapi/testdata/hostile/*.lua")
	p.expect("hostile policies", p.observe(time.Duration(repetitions(10, 60))*time.Second, func() {
		for i, path := range hostile {
			text, _ := os.ReadFile(path)
			p.policy(master.name+"/"+filepath.Base(path), strings.ReplaceAll(string(text), `"10.0.0.`, fmt.Sprintf(`"10.9.%d.`, i)))
		}
	}), outcome{})
	if n := strings.Count(master.luavs.logged(), "policy applied"); n < 100+len(hostile) {
		t.Errorf("only %d versions of policies were applied", n)
	}
	for _, d := range p.lb {
		d.signal(syscall.SIGKILL)
	}
}

// sendWrongAdverts has the client claim the address, 1,000 times in a second.
func (p *pair) sendWrongAdverts() {
	p.threadsOf("client")(func() {
		fd, _ := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 112)
		defer unix.Close(fd)
		tick := time.Tick(time.Millisecond)
		for i := range 1000 {
			if err := unix.Sendto(fd, []byte{0x31, 51, 255, 1, 0, 10, 0, 0, 10, 0, 0, 1}, 0, &unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, byte(2 + i%2)}}); err != nil {
				p.t.Error(err)
			}
			<-tick
		}
	})
}

func TestKernelVRRPOfALoneDirector(t *testing.T)                 { loneDirector(t, "10.0.0.1") }
func TestExtendedKernelVRRPOfALoneDirectorWithIPv6(t *testing.T) { loneDirector(t, "fd00::1") }

func loneDirector(t *testing.T, vip string) {
	p := newPair(t, vip)
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, addresses = "`+vip+`", lifetime = 5 }`)
	p.lb[0].boot()
	p.lb[1].boot()
	lone, gone := p.roles()
	lone.says(`luavs_vip_peer{name="web"} 1`, "status", "--metrics")
	gone.signal(syscall.SIGKILL)
	lone.says("no peer seen", "status")
	<-time.After(time.Second) // the next renewal
	for _, s := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		p.expect(s.String()+" for 9 s", p.observe(3*time.Second, func() {
			lone.signal(s)
			<-time.After(9 * time.Second)
			lone.boot()
		}), outcome{})
	}
	lone.says("no director has taken over", "yield", "web")

	lone.signal(syscall.SIGKILL)
	gone.boot()
	gone.says("answers for "+vip+" too", "status")
	lone.boot()
	lone.says("This director has yielded. vrrp web, backup", "status")
	gone.says("All is well", "status")

	p.policy("web.lua", `monitor "other" {}`)
	eventually(t, 10*time.Second, "an address that is not declared goes", func() bool { return !lone.holds() && !gone.holds() })
}
