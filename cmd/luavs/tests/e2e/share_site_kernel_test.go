//go:build kernel

package e2e

import (
	"bytes"
	"cmp"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/ipvs"
)

const siteServers = 12

// A sharingSite has directors with IPVS tables of their own, a network with servers, and one with three members
// of etcd.
type sharingSite struct {
	*lab
	lb      []*sharer
	etcd    [3]*exec.Cmd
	servers [siteServers]net.Listener
}

type sharer struct {
	*director
	program string
	kernel  *ipvs.Client
	stopped bool // its process is dead or frozen

	reachesNoServer bool
}

func newSharingSite(t *testing.T, directors int) *sharingSite {
	s := &sharingSite{lab: &lab{t: t, dir: t.TempDir()}}
	inner, store := map[string]string{"web": "192.168.0.200/24"}, map[string]string{"etcd": "10.0.0.200/24"}
	for i := range directors {
		d := &sharer{director: &director{pair: &pair{lab: s.lab}, name: fmt.Sprint("lb", i)}, program: fmt.Sprintf("/proc/%d/exe", os.Getpid())}
		s.lb, inner[d.name], store[d.name] = append(s.lb, d), fmt.Sprintf("192.168.0.%d/24", 100+i), fmt.Sprintf("10.0.0.%d/24", 100+i)
	}
	s.lb[1].program = s.programWithClock(time.Hour)
	s.segment("inner", "eth0", inner)
	s.segment("store", "eth1", store)
	servers := ""
	for n := range siteServers {
		s.ip("-n web", "addr add 192.168.0.%d/24 dev eth0", 10+n)
		s.serve(n)
		servers += fmt.Sprintf(`real_server "192.168.0.%d:80",`, 10+n)
	}
	// Each director makes another mark of the secret.
	s.policy("web.lua", `share { etcd = { "http://10.0.0.200:2370", "http://10.0.0.200:2371", "http://10.0.0.200:2372" }, insecure = true }
		virtual_server "203.0.113.10:80" { scheduler = "mh", check = check.http { path = "/?key=s3cret", every = "1s", rise = 2, fall = 3 }, `+servers+`}
		leader.run("dns", function(token) while true do print("token " .. token); sleep "1s" end end)`)
	for n := range s.etcd {
		s.startEtcd(n)
	}
	for _, d := range s.lb {
		d.kernel = s.ipvsOn(d.name)
		d.start()
	}
	return s
}

// programWithClock returns a copy of this program whose clock is ahead. Linux has one time of day for all
// processes, and Go reads it without a library, so this changes the epoch in the code of time.Now.
func (l *lab) programWithClock(ahead time.Duration) string {
	const epoch = 2682288000 // seconds from 1885 to 1970
	code, err := os.ReadFile("/proc/self/exe")
	file, invalid := elf.NewFile(bytes.NewReader(code))
	if err = cmp.Or(err, invalid); err != nil {
		l.t.Fatal(err)
	}
	text := file.Section(".text")
	now := code[uint64(reflect.ValueOf(time.Now).Pointer())-text.Addr+text.Offset:][:256]
	if at := bytes.Index(now, binary.LittleEndian.AppendUint32(nil, epoch)); at >= 0 {
		binary.LittleEndian.PutUint32(now[at:], epoch+uint32(ahead.Seconds()))
	}
	path := filepath.Join(l.dir, "ahead")
	if err := os.WriteFile(path, code, 0o755); err != nil {
		l.t.Fatal(err)
	}
	return path
}

func (d *sharer) start() {
	socket := filepath.Join(d.dir, d.name+".sock")
	cmd := luavsOn(d.name, "run", "--director", d.name, "--listen", socket, "--state", filepath.Join(d.dir, d.name), filepath.Join(d.dir, "policies"))
	cmd.Args[4] = d.program
	d.luavs, d.stopped = d.watch(cmd, socket), false
	d.t.Cleanup(func() { cmd.Process.Signal(syscall.SIGCONT) })
}

// inRotation returns a bit for each server that the kernel of the director uses.
func (d *sharer) inRotation() (servers uint) {
	table, err := d.kernel.Table()
	if err != nil {
		d.t.Fatal(err)
	}
	for _, e := range table {
		for _, to := range e.Destinations {
			servers |= uint(min(1, to.Weight)) << (to.Addr.Addr().As4()[3] - 10)
		}
	}
	return servers
}

func (s *sharingSite) serve(n int) {
	var err error
	if failed := s.threadsOf("web")(func() { s.servers[n], err = net.Listen("tcp", fmt.Sprintf("192.168.0.%d:80", 10+n)) }); failed != nil || err != nil {
		s.t.Fatal(failed, err)
	}
	s.t.Cleanup(func() { s.servers[n].Close() })
	go http.Serve(s.servers[n], http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
}

func (s *sharingSite) startEtcd(n int) {
	s.etcd[n] = exec.Command("ip", strings.Fields(fmt.Sprintf(`netns exec etcd etcd --name e%d --data-dir %s/etcd%[1]d
		--listen-client-urls http://10.0.0.200:237%[1]d --advertise-client-urls http://10.0.0.200:237%[1]d
		--listen-peer-urls http://127.0.0.1:238%[1]d --initial-advertise-peer-urls http://127.0.0.1:238%[1]d
		--initial-cluster e0=http://127.0.0.1:2380,e1=http://127.0.0.1:2381,e2=http://127.0.0.1:2382`, n, s.dir))...)
	if err := s.etcd[n].Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { s.killEtcd(n) })
}

func (s *sharingSite) killEtcd(n int) {
	s.etcd[n].Process.Kill()
	s.etcd[n].Wait()
}

func (s *sharingSite) etcdLeader() int {
	status := s.sh("ip netns exec etcd etcdctl --endpoints 10.0.0.200:2370,10.0.0.200:2371,10.0.0.200:2372 endpoint status")
	before, _, _ := strings.Cut(status, "true")
	return strings.Count(before, "\n")
}
