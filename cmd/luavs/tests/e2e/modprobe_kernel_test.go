//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

func TestKernelModuleOptionOfThePackageYieldsToTheAdministrator(t *testing.T) {
	if !inGuest(t) {
		return
	}
	l := &lab{t: t}
	t.Cleanup(func() { l.sh("%s; modprobe ip_vs", unloadIPVS) })
	lib := t.TempDir()
	installedAs := l.sh(`sed -n 's|.*packaging/modprobe.conf .*/modprobe.d/||p' ../../../../Makefile`)
	l.sh("cp ../../packaging/modprobe.conf %s/%s", lib, installedAs)

	for file, wantBits := range map[string]int{"ignored.txt": 18, "0-a.conf": 14, "00-ipvs.conf": 14, "ip_vs.conf": 14} {
		etc := t.TempDir()
		l.sh("echo options ip_vs conn_tab_bits=14 >%s/%s", etc, file)

		got := l.sh("%s; modprobe -C %s -C %s ip_vs; head -n 1 /proc/net/ip_vs", unloadIPVS, etc, lib)

		if want := fmt.Sprintf("(size=%d)", 1<<wantBits); !strings.Contains(got, want) {
			t.Errorf("with %s: got %q, want %s", file, got, want)
		}
	}
}
