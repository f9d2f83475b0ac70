package e2e

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/cli"
)

// writeTemp returns the path of a new policy file.
func writeTemp(t *testing.T, policy string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "policy.lua")
	if err := os.WriteFile(path, []byte(policy), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// importSamples has configurations of ipvsadm, ldirectord and HAProxy.
const importSamples = "../../../../luaapi/importer/testdata/"

// imports runs luavs import with a configuration.
func imports(t *testing.T, conf string, flags ...string) (policy, told string, code int) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := os.WriteFile(path, []byte(conf), 0o644); err != nil {
		t.Fatal(err)
	}
	var out, err bytes.Buffer
	code = run(append([]string{"import", path}, flags...), &out, &err)
	return out.String(), err.String(), code
}

func TestImportSaysWhatItCouldNotDo(t *testing.T) {
	const conf = "vrrp_instance a {\n}\nvirtual_server 10.0.0.1 80 {\nprotocol TCP\nreal_server 192.168.0.1 80 {\n%s\n}\n}\n"
	for _, tt := range []struct {
		inner, told string
		flags       []string
		code        int
	}{
		{"TCP_CHECK { }", "1 vrrp_instance: not imported; leave them in keepalived.conf", nil, cli.ExitOK},
		{"nb_get_retry 1", "not imported, because they would have no effect (see the comments in the policy): nb_get_retry", nil, cli.ExitOK},
		{"BFD_CHECK {\nname a\n}", "LuaVS does not support BFD", nil, cli.ExitFailed},
		{"MISC_CHECK {\nmisc_path /bin/true\n}", "--allow-exec=/bin --exec-user root", nil, cli.ExitOK},
		{"", "--from nginx: expected keepalived", []string{"--from", "nginx"}, cli.ExitUsage},
		{"@lb9 weight 7", "left out 1 line for other machines", []string{"--id", "lb1"}, cli.ExitOK},
	} {
		policy, told, code := imports(t, fmt.Sprintf(conf, tt.inner), tt.flags...)
		if code != tt.code || !strings.Contains(told, tt.told) {
			t.Errorf("%s: exit code %d, told %s\n%s", tt.inner, code, told, policy)
		}
	}
	if _, told, code := imports(t, "upstream web { }"); code != cli.ExitFailed || !strings.Contains(told, "cannot tell what kind of file") {
		t.Errorf("exit code %d: %s", code, told)
	}
}

// The digest of keepalived is the MD5 of the page.
func TestImportedDigest(t *testing.T) {
	page := "<p>ready</p>"
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host == "shop.example.org" {
			io.WriteString(w, page)
		}
	}))
	t.Cleanup(srv.Close)
	_, port, err := net.SplitHostPort(srv.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	for digest, inRotation := range map[string]bool{fmt.Sprintf("%X", md5.Sum([]byte(page))): true, strings.Repeat("0", 32): false} {
		policy, told, code := imports(t, fmt.Sprintf(`virtual_server 10.0.0.1 80 {
  protocol TCP
  virtualhost shop.example.org
  real_server 127.0.0.1 %s {
    HTTP_GET {
      url {
        path /
        digest %s
      }
    }
  }
}`, port, digest))
		path := filepath.Join(t.TempDir(), "web.lua")
		if err := os.WriteFile(path, []byte(policy), 0o644); err != nil || code != cli.ExitOK {
			t.Fatal(err, code, told)
		}
		var out bytes.Buffer
		run([]string{"plan", "--probe", "--dataplane", "memory", path}, &out, &out)
		if strings.Contains(out.String(), "-> 127.0.0.1") != inRotation {
			t.Errorf("with digest %s:\n%s", digest, out.String())
		}
	}
}

// TestKernelImportChangesNothing compares what these policies do with keepalived.
func TestImportedPoliciesLoad(t *testing.T) {
	confs, err := filepath.Glob("../../../../luaapi/importer/keepalived/testdata/*.conf")
	if err != nil || len(confs) < 25 {
		t.Fatalf("%d configurations, %v", len(confs), err)
	}
	for _, name := range []string{"saved.rules", "start.sh", "farm.cf", "protocols.cf", "haproxy.cfg"} {
		confs = append(confs, importSamples+name)
	}
	for _, conf := range confs {
		var policy, told bytes.Buffer
		code := run([]string{"import", conf}, &policy, &told)
		path := filepath.Join(t.TempDir(), "policy.lua")
		if err := os.WriteFile(path, policy.Bytes(), 0o644); err != nil || code != cli.ExitOK {
			t.Fatal(conf, err, code, told.String())
		}
		var out bytes.Buffer
		if code := run([]string{"check", "--dataplane", "memory", "--allow-exec", "--exec-user", "root", path}, &out, &out); code != cli.ExitOK {
			t.Errorf("%s: %s\n%s", conf, out.String(), policy.String())
		}
	}
}
