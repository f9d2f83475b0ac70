package doctor

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/checks/program"
	"luavs/internal/testkit/servertest"
)

// A thread that has started a program for a policy passes on no capabilities by itself.
func TestTheDaemonsProgramsGetItsCapabilitiesAfterAPolicyHasRunOne(t *testing.T) {
	const isDaemon = "LUAVS_TEST_IS_DAEMON"
	if os.Getenv(isDaemon) == "" {
		servertest.AsRoot(t)
		const nobody = 65534
		daemon := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
		daemon.Dir, daemon.Env = "/", []string{isDaemon + "=1"}
		daemon.SysProcAttr = &syscall.SysProcAttr{
			Credential:  &syscall.Credential{Uid: nobody, Gid: nobody},
			AmbientCaps: []uintptr{unix.CAP_NET_ADMIN},
		}
		out, err := daemon.CombinedOutput()
		if err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, err := program.Command{Args: []string{"true"}}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	got, err := systemRunner(t.Context())("grep", "CapEff", "/proc/self/status")

	const onlyNetAdmin = "0000000000001000"
	if err != nil || !strings.Contains(string(got), onlyNetAdmin) {
		t.Errorf("got %q, %v; want %s", got, err, onlyNetAdmin)
	}
}
