package discovery

import (
	"os"
	"strings"
	"testing"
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
		t.Error("the list is strict, want it lenient so that duplicates merge")
	}
}

func TestOtherFilesAreStrict(t *testing.T) {
	listed(t, fileWith(t, `["192.168.0.1", "http://odd/"]`, Names{}), "! entry 2: want an address")
	file := fileWith(t, `[{"addr": "::1", "tags": ["web"]}, "::2"]`, Names{})
	file.Selection.Tags = map[string]any{"web": true}
	if listed(t, file, `[::1]:0*1{"web":true}`).Lenient {
		t.Error("the list is lenient, want it strict so that duplicates are an error")
	}
}

func TestSkippedEntriesOfAPrivateFileAreNotShown(t *testing.T) {
	file := fileWith(t, `[{"targets": ["::1", "a secret"]}]`, Names{})
	file.Open = func(string) (*os.File, error) { return nil, os.ErrPermission }
	skipped(t, listed(t, file, "[::1]:0*1"), "an entry is invalid or cannot be resolved; to see why")
}

func TestDuplicateTargetsMerge(t *testing.T) {
	file := fileWith(t, `[{"targets": ["192.168.0.1:80", "[::1]:80"]}, {"targets": ["192.168.0.1"]}]`, Names{})

	kernel := runService(t, file)

	awaitServer(t, kernel, "with a duplicate", "192.168.0.1:80")
}

func TestSelectionString(t *testing.T) {
	compare(t, Selection{}.String(), nil, "")
	compare(t, Selection{Tags: map[string]any{"job": "web", "az": 1}, Port: 1}.String(), nil, " az=1 job=web port 1")
}

func TestALargeNumberSelectsALabel(t *testing.T) {
	file := fileWith(t, `[{"targets": ["192.168.0.1:80"], "labels": {"build": "20240101"}}]`, Names{})
	file.Selection = Selection{Tags: map[string]any{"build": 20240101.0}}
	listed(t, file, `192.168.0.1:80*1{"build":"20240101"}`)
}

func TestAQuotedTierIsANumberExceptAmongTheLabelsOfPrometheus(t *testing.T) {
	for list, want := range map[string]string{
		`[{"addr": "::1", "tags": {"tier": "2", "rack": "7"}}]`: `{"rack":"7","tier":2}`,
		`[{"addr": "::1", "tags": {"tier": "2nd"}}]`:            `{"tier":"2nd"}`,
		`[{"addr": "::1", "tags": {"tier": "-1"}}]`:             `{"tier":"-1"}`,
		`[{"targets": ["::1"], "labels": {"tier": "2"}}]`:       `{"tier":"2"}`,
	} {
		member := listed(t, fileWith(t, list, Names{}), "[::1]:0*1"+want).Members[0]
		if isBackup := member.Tags.Tier() > 0; isBackup != strings.HasSuffix(want, "2}") {
			t.Errorf("%s: got the tier %d", list, member.Tags.Tier())
		}
	}
}
