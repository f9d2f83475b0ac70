package repo

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

// director has two web servers for examples/web-nat, and the functions of the scripts below.
const director = `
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
kernel() { test "$DATAPLANE" = proxy || ipvsadm -Sn; }
upgrade_under_traffic() {
	pid=$(systemctl show -P MainPID luavs)
	while ! test -e upgraded; do (ask) || echo failed >>failures; done >answers &
	install_package "$1"
	test "$(systemctl show -P MainPID luavs)" != "$pid"
	not readlink "/proc/$pid/exe" # needrestart would restart the service for it
	touch upgraded
	wait $!
	not test -e failures
	systemctl is-enabled luavs
}
`

const withDpkg = `
install_package() { dpkg -i "$1"; }
remove_package() { dpkg -r luavs; }
verify_package() { dpkg --verify luavs; }
`

// withRPM lacks a helper that only Debian has. Debian's rpm knows no other package, so it cannot check dependencies.
const withRPM = `
rm /usr/bin/deb-systemd-invoke
rpm() { command rpm --dbpath /mnt/rpmdb "$@"; }
change() { rpm --nodeps "$@" 2>&1 | tee said; test "${PIPESTATUS[0]}" = 0 && ! grep 'scriptlet failed' said; }
install_package() { change --upgrade --replacepkgs "$1"; }
remove_package() { change --erase luavs; }
verify_package() { rpm --verify --nodeps luavs || true; }
`

// packageLife installs a package, uses it, upgrades and removes it.
const packageLife = `
install_package package
test -z "$(verify_package)"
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
install -m 640 -g luavs /usr/share/doc/luavs/examples/web-nat/policy.lua programs.lua /etc/luavs/
systemctl enable --now luavs
wait_for eval '(ask)'
wait_for shows 'exit code 0: luavs$'
sed -i 's/name = "web1"/&, weight = 3/' /etc/luavs/policy.lua
systemctl reload luavs
wait_for shows "192.168.31.101:80 $FORWARD weight 3"

: a broken policy fails the reload, and traffic continues
echo 'broken {' >/etc/luavs/broken.lua
not systemctl reload luavs
(ask)
rm /etc/luavs/broken.lua
systemctl reload luavs

: flags in a drop-in, a user for programs, and a variable without which a policy does not load
useradd --system --no-create-home luavs-programs
echo SITE=shop >/etc/default/luavs
echo 'assert(env.get "SITE" == "shop")' >>/etc/luavs/programs.lua
mkdir /etc/systemd/system/luavs.service.d
cp user.conf /etc/systemd/system/luavs.service.d/
printf '[Service]\nStandardError=append:/mnt/log\n' >/etc/systemd/system/luavs.service.d/log.conf
printf '[Service]\nEnvironment="LUAVS_FLAGS=%s"\n' "$flags --exec-user luavs-programs --allow-env SITE" >/etc/systemd/system/luavs.service.d/flags.conf
systemctl daemon-reload
systemctl restart luavs
wait_for shows 'exit code 0: luavs-programs$'

: an upgrade that would reject a policy leaves the daemon running
pid=$(systemctl show -P MainPID luavs)
echo 'broken {' >/etc/luavs/rejected.lua
install_package newer >refusal 2>&1 && exit 1
grep rejected.lua refusal
grep 'previous version is still running' refusal
wait_for systemctl is-failed luavs-upgrade
test "$(systemctl show -P MainPID luavs)" = "$pid"
(ask)
rm /etc/luavs/rejected.lua

: so does one that only the running proxy rejects, or whose program cannot start
if test "$DATAPLANE" = proxy; then
	install -m 600 /dev/stdin /etc/luavs/unreadable.lua <<<'virtual_server "10.10.31.100:82" { real_server "192.168.31.101:80" }'
	install_package newer >refusal 2>&1 && exit 1
	grep 'running proxy has errors' refusal
	rm /etc/luavs/unreadable.lua

	cp /usr/bin/umount .
	nsenter --target "$pid" --mount --root mount -t tmpfs tmpfs /usr/bin
	install_package newer >refusal 2>&1 && exit 1
	grep 'new version has failed to start' refusal
	nsenter --target "$(systemctl show -P MainPID luavs)" --mount --root /mnt/umount /usr/bin
	(ask)
fi

: an upgrade to a newer version
luavs maintenance 192.168.31.102
wait_for shows maintenance
exec 4<>/dev/tcp/10.10.31.100/80
upgrade_under_traffic newer
printf 'GET / HTTP/1.0\r\n\r\n' >&4
grep web <&4
exec 4>&-
not systemctl is-failed luavs-upgrade
luavs version | grep "luavs 99.0.0"
wait_for shows maintenance
wait_for shows 'exit code 0: luavs-programs$'
grep SITE /etc/default/luavs

: the upgraded daemon stops gracefully
: >log
systemctl stop luavs
grep 'msg="stopped;' log

: a reload works with another admin socket
rm /etc/luavs/programs.lua
echo "LUAVS_FLAGS=\"$flags --listen /run/luavs/other.sock\"" >/etc/default/luavs
systemctl start luavs
systemctl reload luavs

: removal
kernel >before
remove_package
not systemctl is-active luavs
not test -e /usr/bin/luavs
test -s /var/lib/luavs/state.db
test -e /etc/luavs/policy.lua
kernel | diff before -
test "$DATAPLANE" = proxy || (ask)
`

const afterDpkg = `
dpkg -P luavs
not test -e /var/lib/luavs
not test -e /etc/default/luavs
test -e /etc/luavs/policy.lua
kernel | diff before -
`

const afterRPM = `
grep other.sock /etc/default/luavs.rpmsave
not test -L /etc/systemd/system/multi-user.target.wants/luavs.service
not test -e /usr/share/doc/luavs
`

// upgradeOfRelease upgrades a director with flags of its own and a server in maintenance.
const upgradeOfRelease = `
install_package released
echo "LUAVS_FLAGS=\"--dataplane $DATAPLANE\"" | tee flags >/etc/default/luavs
install -m 640 -g luavs policy.lua /etc/luavs/
systemctl enable --now luavs
wait_for eval '(ask)'
luavs maintenance 192.168.31.102
wait_for shows maintenance

upgrade_under_traffic package
wait_for shows maintenance
cmp flags /etc/default/luavs
test "$(verify_package | grep -v ' c /etc/default/luavs')" = ''
test "$(ls /etc/default/luavs*)" = /etc/default/luavs
`

func TestExtendedDebianPackage(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "lintian", "make", "systemd")
	servertest.AsRoot(t)
	files := packageFiles(t, "deb")
	output(t, "lintian", "--allow-root", "--fail-on", "error,warning", files["package"])
	onDirector(t, withDpkg+packageLife+afterDpkg, files)
}

// TestExtendedRPMPackage runs the scripts of the RPM on Debian. No test boots RHEL.
func TestExtendedRPMPackage(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "make", "rpm", "systemd")
	servertest.AsRoot(t)
	onDirector(t, withRPM+packageLife+afterRPM, packageFiles(t, "rpm"))
}

// TestExtendedUpgradeOfTheReleasedDebianPackage begins with the scripts, flags and unit of the package of 0.3.0, around
// today's binary. cmd/luavs/tests/compat tests what the old binary has saved.
func TestExtendedUpgradeOfTheReleasedDebianPackage(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "make", "systemd")
	servertest.AsRoot(t)
	const rebuild = `umask 022
cp -R testdata/deb-0.3.0 "$1/root"
dpkg-deb --fsys-tarfile "$2" | tar -x -C "$1/root" ./usr/bin/luavs
chmod -R u=rwX,go=rX "$1/root"
dpkg-deb -Znone --build "$1/root" "$1/released.deb"`
	dir, current := t.TempDir(), makePackage(t, "deb")
	output(t, "sh", "-ec", rebuild, "sh", dir, current)
	onDirector(t, withDpkg+upgradeOfRelease, map[string]string{
		"released":   filepath.Join(dir, "released.deb"),
		"package":    current,
		"policy.lua": "../../../../examples/web-nat/policy.lua",
	})
}

// onDirector runs steps under systemd: with the proxy, or with IPVS if LUAVS_KERNEL is uml.
func onDirector(t *testing.T, steps string, files map[string]string) {
	t.Helper()
	if os.Getenv("LUAVS_KERNEL") == "uml" {
		hosttest.UnderSystemd(t, "DATAPLANE=kernel FORWARD=nat"+director+steps, files, "../../../../ipvs/testdata/kernelexec")
	} else {
		hosttest.UnderSystemd(t, "DATAPLANE=proxy FORWARD=proxy"+director+steps, files)
	}
}

// packageFiles returns the files that packageLife needs.
func packageFiles(t *testing.T, format string) map[string]string {
	t.Helper()
	return map[string]string{
		"package":   makePackage(t, format),
		"newer":     makePackage(t, format, "VERSION=99.0.0"),
		"user.conf": userForPrograms(t),
	}
}

// builtPackages has the packages that the tests share, because each takes long to build. Its lock also keeps two runs
// of make out of the same directory.
var builtPackages = struct {
	sync.Mutex
	byArguments map[string]builtPackage
}{byArguments: map[string]builtPackage{}}

type builtPackage struct {
	name    string
	content []byte
}

// makePackage returns the path of a package in the format deb or rpm. The file belongs to the test.
func makePackage(t *testing.T, format string, variables ...string) string {
	t.Helper()
	builtPackages.Lock()
	defer builtPackages.Unlock()
	arguments := fmt.Sprint(format, variables)
	built, isBuilt := builtPackages.byArguments[arguments]
	if !isBuilt {
		built = buildPackage(t, format, variables)
		builtPackages.byArguments[arguments] = built
	}
	file := filepath.Join(t.TempDir(), built.name)
	err := os.WriteFile(file, built.content, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func buildPackage(t *testing.T, format string, variables []string) builtPackage {
	t.Helper()
	dir := t.TempDir()
	output(t, "make", append([]string{"-C", "../../../..", format, "PACKAGES=" + dir}, variables...)...)
	file := onlyFile(t, filepath.Join(dir, "*."+format))
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return builtPackage{name: filepath.Base(file), content: content}
}

func onlyFile(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		t.Fatalf("%s matches %q, %v", pattern, found, err)
	}
	return found[0]
}

// output runs a program that must succeed.
func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return string(out)
}

// userForPrograms returns a file with the settings of "A user for programs" in docs/reference/permissions.md.
func userForPrograms(t *testing.T) string {
	t.Helper()
	settings := doctest.Snippet(t, "reference/permissions.md", "program-user")
	file := filepath.Join(t.TempDir(), "user.conf")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
