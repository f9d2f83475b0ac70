package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/checks/servertest"
	"luavs/cmd/luavs/internal/hosttest"
	"luavs/docs"
)

// packageLife installs the Debian package, uses it, upgrades, removes and purges it.
const packageLife = `
for name in web1 web2; do
	ip addr add "192.168.31.10${name#web}/32" dev lo
	mkdir $name
	echo $name >$name/index.html
	busybox httpd -p "192.168.31.10${name#web}:80" -h $name
done
ip addr add 10.10.31.100/32 dev lo
ask() { # the web server, by bash, as busybox-static cannot always look up names
	exec 3<>/dev/tcp/10.10.31.100/80
	printf 'GET / HTTP/1.0\r\n\r\n' >&3
	grep web <&3
}
not() { if "$@"; then exit 1; fi; }
wait_for() { until "$@"; do sleep 0.1; done; }
shows() { luavs status | grep "$1"; }

dpkg -i luavs.deb
test "$(stat -c '%a %G' /etc/luavs)" = '750 luavs'
test -s /usr/share/man/man8/luavs.8.gz
not systemctl is-enabled luavs

: the flags of the daemon count for luavs check and plan
echo 'virtual_server "10.10.31.100:81" { check = check.exec { "id", "-un" }, real_server "192.168.31.101:80" }' >programs.lua
not luavs check programs.lua
flags="--dataplane $DATAPLANE --allow-exec"
echo "LUAVS_FLAGS=\"$flags\"" >/etc/default/luavs
luavs check programs.lua
luavs plan programs.lua

: enable the example, and traffic flows
install -m 640 -g luavs /usr/share/doc/luavs/examples/dsas/policy.lua programs.lua /etc/luavs/
systemctl enable --now luavs
wait_for eval '(ask)'
wait_for shows 'exit code 0: luavs$'
sed -i 's/name = "web1"/&, weight = 3/' /etc/luavs/policy.lua
systemctl reload luavs
wait_for shows '192.168.31.101:80 nat weight 3'

: a broken policy fails the reload, and traffic continues
echo 'broken {' >/etc/luavs/broken.lua
not systemctl reload luavs
(ask)
rm /etc/luavs/broken.lua
systemctl reload luavs

: a user for programs
useradd --system --no-create-home luavs-programs
echo "LUAVS_FLAGS=\"$flags --exec-user luavs-programs\"" >/etc/default/luavs
mkdir /etc/systemd/system/luavs.service.d
cp user.conf /etc/systemd/system/luavs.service.d/
printf '[Service]\nStandardError=append:/mnt/log\n' >/etc/systemd/system/luavs.service.d/log.conf
systemctl daemon-reload
systemctl restart luavs
wait_for shows 'exit code 0: luavs-programs$'

: an upgrade to a newer version
luavs maintenance 192.168.31.102
wait_for shows maintenance
pid=$(systemctl show -P MainPID luavs)
dpkg-deb -R luavs.deb newer
sed -i 's/^Version: .*/Version: 99/' newer/DEBIAN/control
dpkg-deb -Znone -b newer newer.deb
while ! test -e upgraded; do (ask) || echo failed >>failures; done >answers &
dpkg -i newer.deb
wait_for eval 'test "$(systemctl show -P MainPID luavs)" != "$pid"'
touch upgraded
wait $!
not test -e failures
wait_for shows maintenance
wait_for shows 'exit code 0: luavs-programs$'
grep exec-user /etc/default/luavs

: the upgraded daemon stops gracefully
wait_for test ! -e "/proc/$pid"
: >log
systemctl stop luavs
grep 'msg="stopped;' log

: a reload works with another admin socket
echo "LUAVS_FLAGS=\"$flags --listen /run/luavs/other.sock\"" >/etc/default/luavs
systemctl start luavs
systemctl reload luavs

: removal
kernel() { test "$DATAPLANE" = proxy || ipvsadm -Sn; }
kernel >before
dpkg -r luavs
not systemctl is-active luavs
not test -e /usr/bin/luavs
test -s /var/lib/luavs/state.db
dpkg -P luavs
not test -e /var/lib/luavs
not test -e /etc/default/luavs
test -e /etc/luavs/policy.lua
kernel | diff before -
test "$DATAPLANE" = proxy || ask
`

func TestExtendedDebianPackage(t *testing.T) {
	if !servertest.Installed(t, "busybox-static", "lintian", "make", "systemd") || !servertest.AsRoot(t) {
		return
	}
	if out, err := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "deb").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	version := strings.ReplaceAll(sourceVersion(t), "-", "~")
	found, err := filepath.Glob("../../../../build/luavs_" + version + "-1_*.deb")
	if err != nil || len(found) != 1 {
		t.Fatalf("packages %q, %v", found, err)
	}
	if out, err := exec.CommandContext(t.Context(), "lintian", "--allow-root", "--fail-on", "error,warning", found[0]).CombinedOutput(); err != nil {
		t.Errorf("lintian: %v\n%s", err, out)
	}
	files := map[string]string{"luavs.deb": found[0], "user.conf": userForPrograms(t)}
	if os.Getenv("LUAVS_KERNEL") == "uml" {
		hosttest.UnderSystemd(t, "DATAPLANE=kernel"+packageLife, files, "../../../../ipvs/testdata/kernelexec")
	} else {
		hosttest.UnderSystemd(t, "DATAPLANE=proxy"+packageLife, files)
	}
}

// userForPrograms returns a file with the settings of "A user for programs" in docs/how-to/deploy.md.
func userForPrograms(t *testing.T) string {
	t.Helper()
	settings := docs.Snippet(t, "how-to/deploy.md", "program-user")
	file := filepath.Join(t.TempDir(), "user.conf")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
