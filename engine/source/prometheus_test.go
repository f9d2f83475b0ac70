package source

import (
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/ipvs"
)

const groups = `[
	{"targets": ["192.168.0.1:9100", "http://odd/", "192.168.0.2"], "labels": {"job": "web", "__meta_rack": "7"}},
	{"targets": ["https://probed.example/"], "labels": {"job": "blackbox"}}]`

func TestPrometheusFilesAreLenient(t *testing.T) {
	file := fileWith(t, groups, Names{})
	file.Selection = Selection{Tags: map[string]any{"job": "web", "__meta_rack": 7.0}, Port: 80}
	got := listed(t, file, `192.168.0.1:80*1{"job":"web"} 192.168.0.2:80*1{"job":"web"}`)
	skipped(t, got, "entry 1, target 2: want an address")
	if !got.Lenient {
		t.Error("duplicates would not merge")
	}
}

func TestOtherFilesAreStrict(t *testing.T) {
	listed(t, fileWith(t, `["192.168.0.1", "http://odd/"]`, Names{}), "! entry 2: want an address")
	file := fileWith(t, `[{"addr": "::1", "tags": ["web"]}, "::2"]`, Names{})
	file.Selection.Tags = map[string]any{"web": true}
	if listed(t, file, `[::1]:0*1{"web":true}`).Lenient {
		t.Error("duplicates would merge")
	}
}

func TestSkippedEntriesOfAPrivateFileAreNotShown(t *testing.T) {
	file := fileWith(t, `[{"targets": ["::1", "a secret"]}]`, Names{})
	file.Open = func(string) (*os.File, error) { return nil, os.ErrPermission }
	skipped(t, listed(t, file, "[::1]:0*1"), "an entry is invalid or cannot be resolved; to see why")
}

func TestDuplicateTargetsMerge(t *testing.T) {
	file := fileWith(t, `[{"targets": ["192.168.0.1:80", "[::1]:80"]}, {"targets": ["192.168.0.1"]}]`, Names{})
	kernel := ipvs.NewMemory()
	runService(t, kernel, engine.Service{
		Name: "web", Spec: ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80")), Scheduler: "wlc"},
		Sources: []engine.Discovery{{ID: "file", Source: file, Every: time.Hour, Timeout: time.Minute}},
	})
	servertest.Await(t, func() error {
		return servertest.Want(strings.Contains(kernel.String(), "-r 192.168.0.1:80 "), "the kernel lacks the server:\n%s", kernel)
	})
}
