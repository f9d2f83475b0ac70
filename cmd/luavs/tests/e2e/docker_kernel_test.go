//go:build kernel

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A dockerLab has a real Docker on the director. It changes the mounts and cgroups of its kernel, so it needs a guest.
type dockerLab struct{ *lab }

// The guest has a /run of its own.
const dockerSocket = "/run/docker.sock"

func newDockerLab(t *testing.T) *dockerLab {
	t.Helper()
	l := &dockerLab{newLab(t)}
	l.sh("mount -t cgroup2 none /sys/fs/cgroup; mount -t tmpfs none /etc/docker")
	t.Cleanup(func() { l.sh("umount -l /sys/fs/cgroup /etc/docker") })

	// The guest has neither overlayfs nor a root that can be pivoted, and the policy needs no rules of iptables.
	dockerd := exec.Command("dockerd", "--data-root", "/run/docker-data", "--storage-driver", "vfs", "--iptables=false",
		"--bip", "172.17.0.1/24", "--log-level", "error")
	dockerd.Env = append(os.Environ(), "DOCKER_RAMDISK=1")
	dockerd.Stderr = t.Output()
	if err := dockerd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		dockerd.Process.Signal(syscall.SIGTERM)
		dockerd.Wait()
		l.ip("", "link del docker0")
	})
	eventually(t, "Docker listens", func() bool {
		_, err := os.Stat(dockerSocket)
		return err == nil
	})
	l.call("POST /images/create?fromSrc=-&repo=web", l.sh("tar -C /bin -ch busybox"))
	return l
}

// call sends a request such as "POST /containers/web1/stop" to Docker, and returns the response. It must succeed.
func (l *dockerLab) call(line, body string) []byte {
	l.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	if err != nil {
		l.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", dockerSocket) }
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		l.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices {
		l.t.Fatalf("%s: %s, %v\n%s", line, response.Status, err, text)
	}
	return text
}

// runContainer starts a web server that responds with its name and passes the health check, and returns its address.
func (l *dockerLab) runContainer(name, role, network string) (ip string) {
	l.t.Helper()
	l.call("POST /containers/create?name="+name, fmt.Sprintf(`{
		"Image": "web", "Labels": { "role": %q }, "StopSignal": "KILL",
		"Cmd": ["/busybox", "sh", "-c", "echo %s >index.html; echo ok >healthz; exec /busybox httpd -f"],
		"HostConfig": { "NetworkMode": %q, "SecurityOpt": ["seccomp=unconfined"] }
	}`, role, name, network))
	l.call("POST /containers/"+name+"/start", "")

	var details struct {
		NetworkSettings struct {
			Networks map[string]struct{ IPAddress string }
		}
	}
	if err := json.Unmarshal(l.call("GET /containers/"+name+"/json", ""), &details); err != nil {
		l.t.Fatal(err)
	}
	return details.NetworkSettings.Networks[network].IPAddress
}

// lists waits until the source lists these containers, and all of them are in rotation.
func (d *daemon) lists(want ...string) {
	d.l.t.Helper()
	servertest.Await(d.l.t, func() error {
		var got []string
		service := d.service()
		for _, srv := range service.Servers {
			got = append(got, srv.Name)
		}
		slices.Sort(got)
		inRotation := strings.Count(d.l.rules(), "-w 1")
		return servertest.Want(slices.Equal(got, want) && inRotation == len(want),
			"got %v with %d in rotation, want %v", got, inRotation, want)
	})
}

func TestExtendedKernelDockerExample(t *testing.T) {
	servertest.Installed(t, "docker.io", "busybox-static")
	if !inGuest(t) {
		return
	}
	l := newDockerLab(t)
	example, err := os.ReadFile("../../../../examples/docker/policy.lua")
	if err != nil {
		t.Fatal(err)
	}
	policy := l.policy("docker.lua", strings.ReplaceAll(string(example), "10.0.0.1:80", vipAddr))
	d := l.run(policy, "--allow-socket", dockerSocket)

	firstIP := l.runContainer("web1", "web", "bridge")
	l.runContainer("web2", "web", "bridge")
	l.runContainer("offline", "web", "none")
	d.lists("web1", "web2")
	if got := l.askMany(10); got["web1"] == 0 || got["web2"] == 0 {
		t.Errorf("the responses came from %v, want both containers", got)
	}

	l.call("POST /containers/web2/pause", "")
	d.lists("web1")
	l.call("POST /containers/web2/unpause", "")
	d.lists("web1", "web2")
	l.call("POST /containers/web2/stop", "")
	d.lists("web1")

	l.call("DELETE /containers/web1?force=true", "")
	if ip := l.runContainer("private", "tool", "bridge"); ip != firstIP {
		t.Fatalf("the next container has %s, so the address %s was not reused", ip, firstIP)
	}
	d.lists()
	if name, err := l.ask(); err == nil {
		t.Errorf("a client has reached %q, although no container with the label is left", name)
	}

	l.call("POST /containers/web2/start", "")
	d.lists("web2")
	if got := l.askMany(5); got["web2"] != 5 {
		t.Errorf("the responses came from %v, want web2", got)
	}
}
