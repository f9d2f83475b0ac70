//go:build kernel

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"luavs/ipvs"
)

func TestKernelMayLoadModulesSlowly(t *testing.T) {
	if !inGuest(t) {
		return
	}
	eventually(t, "IPVS is unloaded", func() bool {
		const unload = "! test -e /proc/net/ip_vs || { " + unloadIPVS + "; }"
		return exec.Command("sh", "-c", unload).Run() == nil
	})
	requests := slowDownModprobe(t)
	c, err := ipvs.Dial()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	defer c.Flush()
	add, err := ipvs.ParseChange("-A -t 10.0.0.1:80 -s wrr")
	if err != nil {
		t.Fatal(err)
	}
	if errs := c.Apply([]ipvs.Change{add}); errs != nil {
		t.Fatal(errs)
	}
	requested, err := os.ReadFile(requests)
	if err != nil {
		t.Fatal(err)
	}
	for _, module := range []string{"family-IPVS", "ip_vs_wrr"} {
		if !bytes.Contains(requested, []byte(module)) {
			t.Errorf("%s was not loaded slowly, only:\n%s", module, requested)
		}
	}
}

// slowDownModprobe makes each module take longer to load than the client waits for a response. It returns
// a file that lists the requested modules.
func slowDownModprobe(t *testing.T) string {
	t.Helper()
	const setting = "/proc/sys/kernel/modprobe"
	write := func(file string, text []byte) {
		if err := os.WriteFile(file, text, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	original, err := os.ReadFile(setting)
	if err != nil {
		t.Fatal(err)
	}
	slow := filepath.Join(t.TempDir(), "modprobe")
	write(slow, fmt.Appendf(nil, "#!/bin/sh\necho \"$*\" >>\"$0.log\"\nsleep 6\nexec %s \"$@\"\n", bytes.TrimSpace(original)))
	write(setting, []byte(slow))
	t.Cleanup(func() { write(setting, original) })
	return slow + ".log"
}
