//go:build kernel

package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/luaapi/importer"
)

var inFull = flag.Bool("failover", false, "run the tests of vrrp with all repetitions, and with keepalived for comparison")

func repetitions(usual, full int) int {
	if *inFull {
		return full
	}
	return usual
}

// advertInterval is in seconds. A master has more than twice that time to restart before its backup takes over, which
// is enough on a slow machine. Measurements have the default.
func advertInterval() string { return strconv.Itoa(repetitions(2, 1)) }

// fastAdvertInterval is below a second. Only measurements have the shortest one, which a slow machine would miss.
func fastAdvertInterval() string {
	if *inFull {
		return "0.1"
	}
	return "0.9"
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
			p.policy("web.lua", vrrpPolicy("every = "+every))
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
	p.t.Helper()
	p.expect("both boot", p.observe(0, func() {
		p.lb[0].boot()
		p.lb[1].boot()
		p.roles()
	}), outcome{lost: many, both: many, moves: 2})
}

// stopMaster stops the master gracefully, and starts it again.
func (p *pair) stopMaster() {
	p.t.Helper()
	master, backup := p.awaitMaster()
	limit := handOver
	if master.conf != "" {
		limit = takeOver // keepalived does not wait for its successor
	}
	client := p.newWatchingClient()
	if backup.conf != "" {
		client.excuseTakeOverBy(backup)
	}
	p.expect("master stops", p.observeWith(client, 0, func() {
		master.signal(syscall.SIGTERM)
		if master.holds() {
			p.t.Error("the stopped master has left the address to its lifetime")
		}
		backup.awaitServing()
	}), limit)
	if backup.conf == "" && !strings.Contains(backup.vrrp().Reason, "handed over") {
		p.t.Errorf("the backup did not hear the master resign: %s", backup.vrrp().Reason)
	}
	p.expect("it starts again", p.observe(takeOverAdverts, master.boot), outcome{})
}

// cutMaster disconnects the master until the backup serves.
func (p *pair) cutMaster() {
	p.t.Helper()
	master, backup := p.awaitMaster()
	p.expect("master loses power", p.observe(0, func() {
		master.cut("outer")
		backup.awaitServing()
	}), takeOver)
	master.mend("outer")
	p.roles()
}

func TestKernelVRRPSurvivesTheMaster(t *testing.T) {
	withPairs(t, advertInterval(), func(p *pair) {
		p.stopMaster()
		p.cutMaster()
		master, backup := p.awaitMaster()
		p.expect("killed, back after 1 s", p.observe(takeOverAdverts, master.crashAndRestart), outcome{})
		if master.conf == "" {
			p.expect("its worker is killed", p.observe(takeOverAdverts, func() {
				p.sh("pkill -9 -P %d", master.luavs.cmd.Process.Pid)
			}), outcome{})
		}
		p.expect("killed for good", p.observe(0, func() {
			master.signal(syscall.SIGKILL)
			backup.awaitServing()
			if master.conf == "" {
				p.awaitMaster() // the address expires
			}
		}), handOver)
	})
}

// crashAndRestart kills the director's program, and starts it again after a second, as systemd does.
func (d *director) crashAndRestart() {
	d.signal(syscall.SIGKILL)
	time.Sleep(time.Second)
	d.boot()
}

func TestExtendedKernelVRRPSurvivesMoreFaultsOfTheMaster(t *testing.T) {
	withPairs(t, advertInterval(), func(p *pair) {
		p.stopMaster()
		p.stopMaster()
		master, _ := p.awaitMaster()
		if master.conf != "" {
			return
		}
		p.expect("address deleted", p.observe(takeOverAdverts, func() {
			p.ip("-n "+master.name, "addr del 10.0.0.1/32 dev eth0")
		}), outcome{lost: many})
		p.expect("frozen", p.observe(0, p.freezeMaster), handOver)

		preferred := p.lb[0]
		p.policy("web.lua", vrrpPolicy(`prefer = "10.0.0.2", every = `+advertInterval()))
		p.reload()
		preferred.awaitServing()
		p.roles()
		p.expect("frozen, with prefer", p.observe(0, func() {
			p.freezeMaster()
			preferred.awaitServing()
			p.roles()
		}), outcome{both: many, moves: 2})
	})
}

// freezeMaster stops the processes of the master until the backup serves.
func (p *pair) freezeMaster() {
	master, backup := p.awaitMaster()
	defer master.signal(syscall.SIGCONT) // a frozen daemon would not end with the test
	master.signal(syscall.SIGSTOP)
	backup.awaitServing()
	master.signal(syscall.SIGCONT)
	p.roles()
}

// reload returns when both directors have the policies as they are.
func (p *pair) reload() {
	for _, d := range p.lb {
		d.luavs.order("reload")
	}
}

func TestExtendedKernelVRRPSplitsAndBoots(t *testing.T) {
	withPairs(t, "1", func(p *pair) {
		const splits = 20
		right := 0
		for phase := range splits {
			reached := p.split(time.Duration(phase) * time.Second / splits)
			hasOneMaster := p.lb[0].holds() != p.lb[1].holds()
			isServed := reached != nil && reached.holds()
			if hasOneMaster && isServed {
				right++
			}
		}
		p.t.Logf("| after a split, %d of %d clients reach the master |", right, splits)
		if right < splits && p.lb[0].conf == "" {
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

// healingTime is how soon after a split clients must be served, by the virtual clock of the guest. Counting
// adverts would not do: rivals exchange several at once, and the loser's last announcement may follow the winner's first.
const healingTime = 1100 * time.Millisecond

// deliveryTime lets a datagram arrive that is still queued in a busy kernel, by the same clock.
const deliveryTime = 100 * time.Millisecond

// split disconnects the master, connects it again at some phase after the backup has taken over, and lets them heal.
// It returns the director that a single datagram of the client then reaches, or nil.
func (p *pair) split(phase time.Duration) *director {
	master, backup := p.roles()
	master.cut("outer")
	backup.awaitServing()
	time.Sleep(phase)
	master.mend("outer")
	time.Sleep(healingTime)

	p.receive()
	p.send(0)
	time.Sleep(deliveryTime)
	_, reached := p.receive()
	return reached
}

func TestExtendedKernelVRRPWithFastAdverts(t *testing.T) {
	withPairs(t, fastAdvertInterval(), (*pair).cutMaster)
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
			p.cutMaster()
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
	policy := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" } ` + vrrpPolicy("every = "+fastAdvertInterval())
	p.policy("web.lua", policy)
	p.bootBoth()
	master, _ := p.awaitMaster()
	p.expect("100 reloads", p.observe(takeOverAdverts, func() {
		for i := range 100 {
			p.policy("web.lua", fmt.Sprint(policy, " -- ", i))
			master.says("reloaded", "reload")
		}
		p.policy("web.lua", strings.Replace(policy, `"10.0.0.1"`, `"10.0.0.1", "10.0.0.77"`, 1))
		p.reload()
	}), outcome{})
	p.sh("ip -n %s addr | grep 10.0.0.77", master.name)

	p.expect("wrong adverts", p.observe(0, p.sendWrongAdverts), outcome{})
	if n := strings.Count(master.luavs.logged(), "ignored an advert"); n != 1 {
		t.Errorf("%d lines about ignored adverts", n)
	}

	hostile, _ := filepath.Glob("../../../../luaapi/policy/testdata/hostile/*.lua")
	p.expect("hostile policies", p.observe(repetitions(10, 600), func() {
		for i, path := range hostile {
			text, _ := os.ReadFile(path)
			p.policy(master.name+"/"+filepath.Base(path), strings.ReplaceAll(string(text), `"10.0.0.`, fmt.Sprintf(`"10.9.%d.`, i)))
		}
		eventually(t, "all policies are applied", func() bool {
			return strings.Count(master.luavs.logged(), "policy applied") >= 100+len(hostile)
		})
	}), outcome{})
	for _, d := range p.lb {
		d.signal(syscall.SIGKILL)
	}
}

// sendWrongAdverts has the client claim the address, 1,000 times.
func (p *pair) sendWrongAdverts() {
	p.threadsOf("client")(func() {
		fd, _ := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, vrrpProtocol)
		defer unix.Close(fd)

		for i := range 1000 {
			if err := unix.Sendto(fd, []byte{0x31, 51, 255, 1, 0, 10, 0, 0, 10, 0, 0, 1}, 0, &unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, byte(2 + i%2)}}); err != nil {
				p.t.Error(err)
			}
			time.Sleep(time.Millisecond) // the queue of a director must have room for the right adverts
		}
	})
}

func TestExtendedKernelVRRPOfALoneDirector(t *testing.T)         { loneDirector(t, "10.0.0.1") }
func TestExtendedKernelVRRPOfALoneDirectorWithIPv6(t *testing.T) { loneDirector(t, "fd00::1") }

func loneDirector(t *testing.T, vip string) {
	p := newPair(t, vip)
	policy := `vrrp "web" { interface = "eth0", id = 51, addresses = "` + vip + `", lifetime = %s }`
	p.policy("web.lua", fmt.Sprintf(policy, "5"))
	lone, gone := p.bootInTurn()
	lone.says(`luavs_vip_peer{name="web"} 1`, "status", "--metrics")
	gone.signal(syscall.SIGKILL)
	lone.says("no peer seen", "status")
	for _, s := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		lone.shows(true, "addr show to "+vip, "valid_lft forever")
		p.expect(s.String(), p.observe(takeOverAdverts, func() {
			lone.signal(s)
			if addr := p.sh("ip -n %s addr show to %s", lone.name, vip); !strings.Contains(addr, "valid_lft forever") {
				t.Errorf("after the signal %q, the address does not stay:\n%s", s, addr)
			}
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

	// Without a lifetime, only LuaVS can remove the address.
	p.policy("web.lua", fmt.Sprintf(policy, "false"))
	p.reload()
	gone.shows(true, "addr show to "+vip, "valid_lft forever")
	p.policy("web.lua", `monitor "other" {}`)
	eventually(t, "an address that is not declared goes", func() bool { return !lone.holds() && !gone.holds() })
}
