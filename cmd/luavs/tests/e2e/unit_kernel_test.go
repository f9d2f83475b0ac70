//go:build kernel

package e2e

import (
	"os"
	"regexp"
	"testing"

	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// installedUnit follows the steps at the top of the unit. The policy starts a program, sets a sysctl, and looks
// for a file that exists for everybody but LuaVS.
const installedUnit = `cat > policy.lua <<'END'
virtual_server "10.0.0.1:80" { check = check.exec { "id", "-un" }, real_server "192.168.0.1:80" }
virtual_server "10.0.0.2:80" { check = check.file { path = "/tmp/web2", want = "absent" }, real_server "192.168.0.2:80" }
on("start", function() ipvs.sysctl("sloppy_sctp", 1) end)
END
touch /tmp/web2
sed -i '/^ExecStart=/{s/ run / run --allow-exec /;s/^/Environment=LUAVS_TEST_MAIN=1\n/}' luavs.service
sed -n 's/^#   //p' luavs.service | sed 's/ enable --now / start /' > install
sh -eu install
until luavs status | grep 'exit code' && luavs status | grep '/tmp/web2'; do sleep 0.1; done
until grep 1 /proc/sys/net/ipv4/vs/sloppy_sctp; do sleep 0.1; done
ip addr add 10.0.0.1/32 dev lo
until luavs status --json | grep -o no-route-to-server; do sleep 0.5; done
ipvsadm -Sn | tee table
systemctl stop luavs
ipvsadm -Sn | diff table -
mkdir -p /etc/default
printf '%s\n' 'link add name v0 type veth peer name v1' 'addr add 10.7.0.2/24 dev v0' 'link set v0 up' 'link set v1 up' | ip -batch -
echo 'LUAVS_FLAGS="--allow-address 10.7.0.1"' > /etc/default/luavs
echo 'vrrp "web" { interface = "v0", id = 1, addresses = "10.7.0.1", sync = "v0", fit = function() return true end }' > /etc/luavs/vrrp.lua
systemctl start luavs
until luavs status | grep 'vrrp web, master'; do sleep 0.5; done
if luavs events | grep 'vrrp web has a problem'; then exit 1; fi
systemctl stop luavs
ip addr show v0 | grep 10.7.0.1
systemctl show --property Result luavs | grep success
rm /etc/luavs/vrrp.lua
echo 'LUAVS_FLAGS="--dataplane proxy"' > /etc/default/luavs
systemctl restart luavs
old=$(systemctl show --property MainPID --value luavs)
systemctl kill --kill-who=main --signal=USR2 luavs
while kill -0 "$old"; do sleep 0.1; done 2>/dev/null
luavs status | grep 'proxy listening on'
echo "after process $old: $(systemctl is-active luavs), process $(systemctl show --property MainPID --value luavs)"
`

// TestExtendedUnitOnAKernelWithSystemd installs the unit as docs/how-to/deploy.md says.
func TestExtendedUnitOnAKernelWithSystemd(t *testing.T) {
	servertest.Installed(t, "systemd")
	if !inGuest(t) {
		return
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	out := hosttest.UnderSystemd(t, installedUnit, map[string]string{"luavs": self, "luavs.service": hosttest.UnitFile})
	for _, want := range []string{"exit code 0: luavs", "/tmp/web2: the systemd unit hides this directory", "192.168.0.1:80", `after process \d+: active, process [1-9]`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Fatalf("want %s in\n%s", want, out)
		}
	}
}
