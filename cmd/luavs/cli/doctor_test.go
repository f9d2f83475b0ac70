package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/doctor"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

func TestTheDoctorDoesNotDenyAnUnconfirmedFinding(t *testing.T) {
	var out strings.Builder

	printFinding(&out, doctor.Finding{Name: "vip-missing", Confidence: doctor.Unconfirmed})

	if !strings.Contains(out.String(), "Confidence: low; your setup may make up for this") {
		t.Errorf("got %q", out.String())
	}
}

func TestDoctorWithoutIPVS(t *testing.T) {
	dir := t.TempDir()
	policy := `virtual_server "10.0.0.1:80" { forward = "dr", real_server "192.0.2.77:80" }`
	if err := os.WriteFile(filepath.Join(dir, "site.lua"), []byte(policy), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		flags string
		code  int
		want  string
	}{
		{"", ExitFailed, "PROBLEM module-missing\n  No client is served.\n  Evidence: the kernel has no IPVS\n  Fix, on this director:\n    modprobe ip_vs\n"},
		{"", ExitFailed, "UNEXAMINED\n  Could not examine the real servers"},
		{"--json", ExitFailed, `{"name":"module-missing","severity":"problem"`},
		{"--server 192.0.2.77:80", ExitOK, "arp_announce=2\nip addr replace 10.0.0.1/32 dev lo\n"},
		{"--server 192.0.2.78", ExitFailed, "no virtual server has the real server 192.0.2.78"},
		{"--client web", ExitUsage, "expected an IP address"},
		{"--dataplane proxy", ExitUsage, "does not use"},
	} {
		var out bytes.Buffer
		env := Env{Out: &out, Err: &out, OpenKernel: func() (host.Kernel, func() error, error) { return nil, nil, ipvs.ErrUnavailable }}
		args := append([]string{"doctor", "--passive", "--listen", filepath.Join(dir, "none"), dir}, strings.Fields(c.flags)...)
		if code := Main(args, env); code != c.code || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: want exit code %d and %q, got %d and\n%s", c.flags, c.code, c.want, code, &out)
		}
	}
}

func TestDoctorStillLoadsAFieldOfTheProxyWithoutADaemon(t *testing.T) {
	path := filepath.Join(t.TempDir(), "web.lua")
	policy := `virtual_server "10.0.0.1:80" { proxy_protocol = "v2", real_server "127.0.0.2:81" }`
	if err := os.WriteFile(path, []byte(policy), 0o600); err != nil {
		t.Fatal(err)
	}

	configs, err := (&doctorOptions{}).load([]string{path}, daemon.Kernel, Env{Out: io.Discard, Err: io.Discard})

	if err != nil || len(configs) != 1 {
		t.Errorf("got %d policies and the error %v, want one policy", len(configs), err)
	}
}

func TestDoctorBesideADaemon(t *testing.T) {
	const vip = `vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }`
	const web = `virtual_server "10.0.0.1:80" { real_server "127.0.0.2:81" }`
	const onlyForProxy = `virtual_server "10.0.0.1:80" { proxy_protocol = "v2", real_server "[::1]:81" }`
	portTaken := []status.ServiceStatus{{Name: "web", Service: "tcp 10.0.0.1:80"}}
	for _, c := range []struct {
		policy, want, unwanted string
		dataplane, flags       string
		open                   problem.Name
		services               []status.ServiceStatus
	}{
		{
			policy: `virtual_server "0.0.0.0:80" { real_server "127.0.0.1:81" }`, dataplane: "proxy", want: "--dataplane proxy", unwanted: "vip-missing",
			services: []status.ServiceStatus{{Name: "web", Service: "tcp 0.0.0.0:80", ServedAt: "0.0.0.0:80"}},
		},
		{policy: web, dataplane: "proxy", services: portTaken, want: "the daemon runs with --dataplane proxy", unwanted: "modprobe"},
		{policy: web, dataplane: "proxy", services: portTaken, flags: "--server 127.0.0.2", want: "The built-in proxy", unwanted: "ip route"},
		{policy: vip, unwanted: "out of rotation"},
		{policy: onlyForProxy, dataplane: "proxy", services: portTaken, unwanted: "does not load"},
		{policy: `env.get("HOME")`, want: "--allow-env", unwanted: "relative"},
		{policy: vip, open: problem.VIPFault, want: "The daemon has 1 other problem; see luavs status."},
		{policy: vip, open: "forwarding-off", unwanted: "luavs status"},
	} {
		dir := t.TempDir()
		path, socket := filepath.Join(dir, "site.lua"), filepath.Join(dir, "s")
		if err := os.WriteFile(path, []byte(c.policy), 0o600); err != nil {
			t.Fatal(err)
		}
		status := status.Status{Dataplane: c.dataplane, Policies: []status.PolicyStatus{{Name: path, Services: c.services}}}
		if c.open != "" {
			status.Open = []problem.Problem{{Name: c.open}}
		}
		listener, err := net.Listen("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		daemon := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(status) })}
		go daemon.Serve(listener)
		var out bytes.Buffer
		env := Env{Out: &out, Err: &out, OpenKernel: func() (host.Kernel, func() error, error) { return nil, nil, ipvs.ErrUnavailable }}
		code := Main(append([]string{"doctor", "--passive", "--listen", socket}, strings.Fields(c.flags)...), env)
		daemon.Close()
		if code != ExitOK || !strings.Contains(out.String(), c.want) || c.unwanted != "" && strings.Contains(out.String(), c.unwanted) {
			t.Errorf("%+v: got exit code %d and\n%s", c, code, &out)
		}
	}
}

func TestTheDoctorIsNoSurerOfAMissingMasterThanTheDaemon(t *testing.T) {
	address := netip.MustParsePrefix("10.0.0.1/32")
	vip := vrrp.Status{Name: "web", ID: 1, State: vrrp.Backup, NoMaster: true, Addresses: []vrrp.Address{{Prefix: address}}}
	for name, want := range map[problem.Name]bool{problem.NoMaster: true, problem.VIPUnconfirmed: false} {
		var d directorState
		d.site.Floating = map[netip.Addr]bool{}
		d.status.VIPs = []vrrp.Status{vip}
		d.status.Open = []problem.Problem{{Name: name, VIP: vip.String()}}

		d.describe(nil)

		if got := d.site.Vacant[address.Addr()]; got != want {
			t.Errorf("with %s: vacant = %v, want %v", name, got, want)
		}
	}
}
