package repo

import (
	"os/exec"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// containerHost is a machine with containers and networks of its own, and a web server. What the test adds
// starts LuaVS in a container.
const containerHost = `set -eu
dir=$1
ip link set lo up
mount -t cgroup2 cgroup2 /sys/fs/cgroup
for at in /run /var/lib/containers /var/lib/cni; do [ ! -d $at ] || mount -t tmpfs tmpfs $at; done
echo web1 >"$dir/index.html"
busybox httpd -p 0.0.0.0:8001 -h "$dir"
echo 'virtual_server "10.0.0.1:80" { check = check.http {}, real_server "10.88.0.1:8001" }' >"$dir/site.lua"
podman() {
	case $1 in
	build) command podman build --isolation chroot "${@:2}" ;;
	run) command podman run --cgroups disabled --ulimit nofile=1000:1000 --ulimit nproc=1000:1000 "${@:2}" ;;
	*) command podman "$@" ;;
	esac
}
`

// TestExtendedContainer builds the image, and forwards traffic in a container without capabilities, as
// docs/how-to/deploy.md says. A drain must outlast the container.
func TestExtendedContainer(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "catatonit", "crun", "podman") // runc cannot run without cgroups
	servertest.AsRoot(t)
	build := doctest.Snippet(t, "how-to/deploy.md", "container-build")
	run := doctest.Snippet(t, "how-to/deploy.md", "container-proxy")
	// The machine of the test has no network from which to download modules.
	if out, err := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "build").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// The deadline starts when the image is built.
	script := containerHost + build + `export dir; export -f podman; timeout 300 bash -euc "$2"`
	run = strings.Replace(run, "/etc/luavs:", `"$dir":`, 1)
	steps := run + `
until podman exec luavs luavs status | grep 'status 200'; do sleep 0.1; done
exec 3<>/dev/tcp/127.0.0.1/80
printf 'GET / HTTP/1.0\r\n\r\n' >&3
grep web1 <&3
podman exec luavs luavs drain 10.88.0.1 --why 'new disk'
podman stop luavs
podman rm luavs
` + run + `
until podman exec luavs luavs status | grep 'new disk'; do sleep 0.1; done
podman stop luavs
`
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc",
		"bash", "-c", script, "bash", t.TempDir(), steps)
	cmd.Dir = "../../../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
