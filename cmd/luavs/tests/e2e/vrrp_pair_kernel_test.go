//go:build kernel

package e2e

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/engine/ha/vrrp"
)

// A pair is two directors between a client and two web servers, as in docs/how-to/failover.md.
type pair struct {
	*lab
	vip    netip.Addr
	lb     [2]*director
	client int // a UDP socket

	advertLink string                         // the interface on which the directors send adverts
	watched    atomic.Pointer[watchingClient] // nil unless observe runs
}

// A director is a host with LuaVS, keepalived or both.
type director struct {
	*pair
	name       string
	socket     int      // for the client's datagrams
	conf       string   // of keepalived; empty: LuaVS has the address
	flags      []string // that the import of a configuration names
	runFlags   []string // for luavs run
	installed  string   // the path by which LuaVS is started, if a test replaces it
	luavs      *daemon
	keepalived *exec.Cmd
}

func newPair(t *testing.T, vip string) *pair {
	p := &pair{lab: &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}, vip: netip.MustParseAddr(vip), advertLink: "eth0"}
	p.segment("outer", "eth0", map[string]string{"client": "10.0.0.9/24", "lb1": "10.0.0.2/24", "lb2": "10.0.0.3/24"})
	p.ip("", "link set outer type bridge mcast_snooping 0")
	for i := range p.lb {
		p.lb[i] = &director{pair: p, name: fmt.Sprint("lb", i+1)}
		p.lb[i].socket = p.udpSocket(p.lb[i].name, i+2)
	}
	p.client = p.udpSocket("client", 9)
	if !*inFull {
		p.freezeNeighbours()
	}
	return p
}

// freezeNeighbours keeps the client from asking again who has an address. It would otherwise find a new master that
// has not announced itself.
func (p *pair) freezeNeighbours() {
	const setting = "net.%s.neigh.eth0.delay_first_probe_time=3600"
	p.sh("ip netns exec client sysctl -qw "+setting+" "+setting, "ipv4", "ipv6")
}

func (p *pair) addServers() {
	p.segment("inner", "eth1", map[string]string{"lb1": "192.168.0.251/24", "lb2": "192.168.0.252/24", "web1": "192.168.0.1/24", "web2": "192.168.0.2/24"})
	for i, d := range p.lb {
		p.sh("ip netns exec %s sysctl -qw net.ipv4.ip_forward=1; ip -n web%d route add default via 192.168.0.254", d.name, i+1)
		p.start(fmt.Sprint("web", i+1))
	}
}

// withSecret makes a policy of the manual use a secret that exists.
func (p *pair) withSecret(policy string) string {
	path := filepath.Join(p.dir, "pair.secret")
	if err := os.WriteFile(path, []byte(strings.Repeat("s", 32)), 0o600); err != nil {
		p.t.Fatal(err)
	}
	return strings.ReplaceAll(policy, "/etc/luavs/pair.secret", path)
}

func (p *pair) udpSocket(host string, number int) (fd int) {
	if p.vip.Is6() {
		p.ip("-n "+host, "addr add fd00::%d/64 dev eth0 nodad", number)
	}
	var err error
	failed := p.threadsOf(host)(func() { fd, err = unix.Socket(unix.AF_INET6, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0) })
	if err = cmp.Or(failed, err, unix.Bind(fd, &unix.SockaddrInet6{Port: 7777})); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { unix.Close(fd) })
	return fd
}

// holds reports whether the kernel of the director has the address: only then can it be a source.
func (d *director) holds() bool {
	ip := d.vip.As16()
	return unix.Sendmsg(d.socket, []byte{0}, unix.PktInfo6(&unix.Inet6Pktinfo{Addr: ip}), &unix.SockaddrInet6{Addr: ip, Port: 9}, 0) == nil
}

// reached sends a datagram from the client, and returns the director that has got one, or nil. While observe sends
// its own, it returns the director that got the last of those.
func (p *pair) reached() *director {
	if watched := p.watched.Load(); watched != nil {
		return watched.last.Load()
	}
	p.send(0)
	_, got := p.receive()
	return got
}

// send sends a datagram with a number from the client.
func (p *pair) send(number uint32) {
	to := &unix.SockaddrInet6{Addr: p.vip.As16(), Port: 7777}
	unix.Sendto(p.client, binary.BigEndian.AppendUint32(nil, number), 0, to)
}

// receive returns the numbers of the datagrams that have arrived, and a director that has got one.
func (p *pair) receive() (numbers []uint32, got *director) {
	var datagram [4]byte
	for _, d := range p.lb {
		for {
			if _, err := unix.Read(d.socket, datagram[:]); err != nil {
				break
			}
			numbers, got = append(numbers, binary.BigEndian.Uint32(datagram[:])), d
		}
	}
	return numbers, got
}

// roles waits until one director serves the client, and the other has accepted that.
func (p *pair) roles() (master, backup *director) {
	p.t.Helper()
	p.awaitMaster()
	p.awaitAdverts(takeOverAdverts)
	return p.awaitMaster()
}

// awaitMaster waits until only one director has the address, and the client reaches it.
func (p *pair) awaitMaster() (master, backup *director) {
	p.t.Helper()
	eventually(p.t, "one director serves", func() bool {
		master, backup = p.lb[0], p.lb[1]
		if backup.holds() {
			master, backup = backup, master
		}
		return !backup.holds() && master.serves()
	})
	return master, backup
}

// serves reports whether the director has the address, and the client reaches it.
func (d *director) serves() bool { return d.holds() && d.pair.reached() == d }

// awaitServing waits until it does.
func (d *director) awaitServing() {
	d.t.Helper()
	eventually(d.t, d.name+" serves", d.serves)
}

// vrrp returns the status of the first instance of the director's LuaVS.
func (d *director) vrrp() vrrp.Status {
	d.t.Helper()
	status, err := d.luavs.status()
	if err != nil || len(status.VIPs) == 0 {
		d.t.Fatalf("%s has no VIP: %v", d.name, err)
	}
	return status.VIPs[0]
}

// boot starts the program that has the address.
func (d *director) boot() {
	if d.conf != "" {
		d.startKeepalived()
	} else {
		d.startLuaVS()
	}
}

// signal sends a signal to that program, and waits for its end if it has one.
func (d *director) signal(s syscall.Signal) {
	cmd := d.keepalived
	if d.conf == "" {
		cmd = d.luavs.cmd
	}
	pid := -cmd.Process.Pid
	if d.conf == "" && s == syscall.SIGKILL {
		pid = -pid // its worker has to notice
	}
	syscall.Kill(pid, s)
	if s == syscall.SIGTERM || s == syscall.SIGKILL {
		cmd.Wait()
	}
}

func (d *director) startLuaVS() {
	socket := filepath.Join(d.dir, d.name+".sock")
	cmd := luavsOn(d.name, "run", "--director", d.name, "--listen", socket, "--state", filepath.Join(d.dir, d.name), "--allow-address=0.0.0.0/0", "--allow-address=::/0", "--allow-routes", filepath.Join(d.dir, "policies"))
	cmd.Args = append(cmd.Args, filepath.Dir(d.policy(d.name+"/own.lua", `on("stop", print)`))) // for this director alone
	cmd.Args = append(cmd.Args, "--allow-files", d.dir)
	cmd.Args = append(cmd.Args, d.runFlags...)
	if d.installed != "" {
		cmd.Args[slices.Index(cmd.Args, "run")-1] = d.installed
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	d.luavs = d.watch(cmd, socket)
}

func (d *director) startKeepalived() {
	path := filepath.Join(d.dir, d.name+".conf")
	os.Remove(path + ".pid")
	os.Remove(path + ".vrrp")
	cmd := exec.Command("ip", "netns", "exec", d.name, "/usr/sbin/keepalived", "-n", "-l", "-G", "-f", path, "-p", path+".pid", "-r", path+".vrrp", "-c", path+".checkers")
	log, err := os.OpenFile(path+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	cmd.Stderr, cmd.SysProcAttr, d.keepalived = log, &syscall.SysProcAttr{Setpgid: true}, cmd
	if err = cmp.Or(err, os.WriteFile(path, []byte(d.conf), 0o600), cmd.Start(), log.Close()); err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
		text, _ := os.ReadFile(path + ".log")
		if lower := strings.ToLower(string(text)); d.t.Failed() || strings.Contains(lower, "bogus") || strings.Contains(lower, "invalid") {
			d.t.Errorf("keepalived on %s:\n%s", d.name, text)
		}
	})
}

// cut disconnects the director from a network without its noticing; mend ends that.
func (d *director) cut(network string)  { d.ip("", "link set %s-%s nomaster", d.name, network) }
func (d *director) mend(network string) { d.ip("", "link set %s-%s master %[2]s", d.name, network) }

// command runs a command of luavs against the director's daemon, and returns its output and exit code.
func (d *director) command(args ...string) string {
	var out strings.Builder
	code := run(append(args, "--listen", d.luavs.socket), &out, &out)
	return fmt.Sprint(&out, "exit ", code)
}

// says waits until the output of a command has a text.
func (d *director) says(text string, args ...string) {
	d.t.Helper()
	out := ""
	defer func() {
		if !strings.Contains(out, text) {
			d.t.Log(out)
		}
	}()
	eventually(d.t, fmt.Sprintf("luavs %s on %s says %q", args, d.name, text), func() bool {
		out = d.command(args...)
		return strings.Contains(out, text)
	})
}
