package importer

import (
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/servertest"
	"luavs/luaapi/importer/emit"
	"luavs/luaapi/importer/haproxy"
	"luavs/luaapi/importer/ipvsadm"
	"luavs/luaapi/importer/ldirectord"
	"luavs/luaapi/lua/compile"
)

// importHAProxy converts the files of a machine of which nothing is known.
var importHAProxy = haproxy.ImportFrom(&emit.Machine{})

var update = flag.Bool("update", false, "write the policies in testdata again")

func read(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// samples returns the configurations in testdata. Tests of cmd/luavs load their policies, and compare
// them with what the other directors do.
func samples(t testing.TB) (paths []string) {
	all, _ := filepath.Glob("testdata/*")
	for _, path := range all {
		if ext := filepath.Ext(path); ext != ".lua" && ext != "" {
			paths = append(paths, path)
		}
	}
	if len(paths) < 5 {
		t.Fatalf("only %v", paths)
	}
	return paths
}

func TestSamples(t *testing.T) {
	for _, path := range samples(t) {
		p, err := Import([]string{path}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if *update {
			os.WriteFile(path+".lua", []byte(p.Text()), 0o644)
		}
		if diff := cmp.Diff(read(t, path+".lua"), p.Text()); diff != "" || !p.Complete() {
			t.Errorf("%s: %s\n%v", path, diff, p.Notes)
		}
		if strings.Contains(fmt.Sprint(p.Notes), "s3cret") {
			t.Errorf("%s: a note has a password: %v", path, p.Notes)
		}
	}
}

func TestSavedOnWindows(t *testing.T) {
	for _, path := range samples(t) {
		wide := []byte{0xff, 0xfe}
		for _, c := range []byte(strings.ReplaceAll(read(t, path), "\n", "\r\n")) {
			wide = append(wide, c, 0)
		}
		want := read(t, path+".lua")
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Chdir(t.TempDir()) // the notes have the path
			os.Mkdir(filepath.Dir(path), 0o755)
			os.WriteFile(path, wide, 0o644)
			p, err := Import([]string{path}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, p.Text()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

type reader func(*emit.Policy, []emit.File, emit.Resolver) error

// withoutNames imports a text on a machine that resolves no name.
func withoutNames(read reader, text string) (*emit.Policy, error) {
	p := &emit.Policy{}
	return p, read(p, []emit.File{{Path: "f", Text: text}}, func(string) ([]netip.Addr, error) { return nil, errors.New("no such host") })
}

func TestWhatNeedsADecision(t *testing.T) {
	const rule, virtual = "-A -t 10.0.0.1:80\n", "virtual=10.0.0.1:80\n\treal=192.168.0.1 gate\n"
	const listen = "listen a\nbind 10.0.0.1:80\nserver a 192.168.0.1 check\n"
	for _, tt := range []struct {
		read       reader
		text, want string
	}{
		{ipvsadm.Import, rule + "-a -t 10.0.0.1:80 -r web1", `cannot resolve "web1"`},
		{ipvsadm.Import, rule + "-a -t 10.0.0.1:81 -r 192.168.0.1", "f:2: -a"},
		{ipvsadm.Import, "-A -t 10.0.0.1:nonsense", "neither a port nor a name"},
		{ipvsadm.Import, rule + "for i in 1 2; do\nipvsadm -a -t 10.0.0.1:80 -r 192.168.0.$i\ndone", "only a shell can tell"},
		{ldirectord.Import, virtual + "\tsheduler=rr", `f:3: sheduler: ldirectord has no such keyword below virtual (did you mean "scheduler"?)`},
		{ldirectord.Import, virtual + "emailalert=root", "f:3: emailalert"},
		{ldirectord.Import, virtual + "\treceive=\"(?!x)\"", "RE2"},
		{ldirectord.Import, virtual + "\tpasswd=\"a#b\"", "# begins a comment"},
		{ldirectord.Import, virtual + "\tservice=oracle", "no such check"},
		{ldirectord.Import, virtual + "\treal=192.168.0.2 nat", "expected gate, masq or ipip"},
		{ldirectord.Import, virtual + "\treal=1.0.0.0->9.0.0.0 gate", "more than 100000 real servers"},
		{ldirectord.Import, virtual + "\tservice=ftp\n\trequest=\"ok.txt\"", "fetches nothing"},
		{ldirectord.Import, virtual + "\tservice=mysql\n\tlogin=\"a\"\n\trequest=\"SHOW STATUS\"", "any row was enough"},
		{ldirectord.Import, virtual + "\tchecktype=external-perl", "make it executable"},
		{ldirectord.Import, virtual + virtual, "is declared in f:1 already"},
		{importHAProxy, listen + "bind *:81", "f:4: bind *:81: IPVS needs one address"},
		{importHAProxy, listen + "bind 10.0.0.1:443 ssl crt x", "the servers must speak TLS"},
		{importHAProxy, listen + "mode http\nhttp-request deny if { path /a }", "IPVS does not inspect requests"},
		{importHAProxy, listen + "option httpchk\nhttp-check expect ! string x", "f:5: http-check expect ! string: no field"},
		{importHAProxy, listen + "server b 192.168.0.2 send-proxy", "proxy_protocol applies to all servers"},
		{importHAProxy, listen + `option httpchk "${PAGE}"`, "variable of HAProxy's environment"},
	} {
		p, err := withoutNames(tt.read, tt.text)
		if err != nil || p.Complete() || !strings.Contains(fmt.Sprint(p.Notes), tt.want) {
			t.Errorf("%s\ngot %v, %v; want %s", tt.text, p.Notes, err, tt.want)
		}
	}
}

func TestHeadingsOfHAProxyStayInPlace(t *testing.T) {
	p, err := withoutNames(importHAProxy, `# The site
global
# Public
frontend www
  bind 10.0.0.1:80 # the VIP
  default_backend web
# Shop
backend web
  server a 192.168.0.1:80`)
	if err != nil {
		t.Fatal(err)
	}
	if want := "-- The site\n\n-- Public\n-- bind: the VIP\n-- Shop\n"; !strings.HasPrefix(p.Text(), want) {
		t.Errorf("got\n%s\nwant\n%s", p.Text(), want)
	}
}

func TestExtendedALargeSiteIsImported(t *testing.T) {
	servertest.Extended(t)
	const services, servers = 3000, 5
	var keepalivedConf, haproxyConf strings.Builder
	for i := range services {
		vip := fmt.Sprintf("10.0.%d.%d", i/250, i%250+1)
		fmt.Fprintf(&keepalivedConf, "virtual_server %s 80 {\nprotocol TCP\n", vip)
		fmt.Fprintf(&haproxyConf, "listen web%d\nbind %s:80\n", i, vip)
		for n := 1; n <= servers; n++ {
			fmt.Fprintf(&keepalivedConf, "real_server 192.168.0.%d %d {\nweight 2\nTCP_CHECK {\nconnect_timeout 3\n}\n}\n", n, i+1)
			fmt.Fprintf(&haproxyConf, "server s%d 192.168.0.%[1]d:%d check\n", n, i+1)
		}
		keepalivedConf.WriteString("}\n")
	}
	for _, text := range []string{keepalivedConf.String(), haproxyConf.String()} {
		path := filepath.Join(t.TempDir(), "large.conf")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		p, err := Import([]string{path}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(p.Text(), "real_server "); got != services*servers || !p.Complete() {
			t.Errorf("%.20s: %d real servers; %q", text, got, p.Report())
		}
		if _, err := compile.Parse("policy.lua", []byte(p.Text())); err != nil {
			t.Error(err)
		}
	}
}

// FuzzImport reads any text in each format. The policy must be Lua, whatever stands in it.
func FuzzImport(f *testing.F) {
	for _, path := range samples(f) {
		f.Add(read(f, path))
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, read := range []reader{ipvsadm.Import, ldirectord.Import, importHAProxy} {
			p, err := withoutNames(read, text)
			if err != nil || len(p.Text()) > 1<<16 { // long lists compile slowly
				continue
			}
			if _, err := compile.Parse("policy.lua", []byte(p.Text())); err != nil {
				t.Errorf("%v\n%s", err, p.Text())
			}
		}
	})
}

func TestTheSummaryNamesOnlyWhatWasNotImported(t *testing.T) {
	const (
		haproxy    = "defaults|mode tcp|listen a|server a 192.168.0.1:80|bind 10.0.0.1:80"
		keepalived = "virtual_server 10.0.0.1 80 %s {|lb_kind NAT|protocol TCP|%s|real_server 192.168.0.1 80 {|}|}"
		ldirectord = "virtual=10.0.0.1:81|\treal=192.168.0.1:81 masq|"
	)
	for _, tt := range []struct{ format, lines, want string }{
		{"haproxy", haproxy + " name cache", "bind name cache"},
		{"haproxy", haproxy + "|backend overview|server b 192.168.0.2:80 check", ""},
		{"haproxy", haproxy + "|backend unused", "backend unused"},
		{"haproxy", haproxy + "|server b b.example.org:80 resolvers dns|resolvers dns|nameserver a 10.0.0.53:53", ""},
		{"keepalived", fmt.Sprintf(keepalived, "extra", ""), ""},
		{"keepalived", fmt.Sprintf(keepalived, "", "lb_algo rr|lb_algo wrr"), "lb_algo rr"},
		{"ipvsadm", "-A -t 10.0.0.1:80 -s rr|-a -t 10.0.0.1:80 -r 192.168.0.1:8080 -g", ""},
		{"ldirectord", ldirectord + "\tchecktype=negotiate", ""},
		{"ldirectord", ldirectord + "\tchecktype=connect|\tscheduler=rr|\tscheduler=wrr", ""},
	} {
		path := filepath.Join(t.TempDir(), "config")
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(tt.lines+"|", "|", "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
		p, err := Import([]string{path}, Options{From: tt.format})
		if err != nil {
			t.Fatalf("%s: %v", tt.lines, err)
		}

		_, rest, _ := strings.Cut(strings.Join(p.Report(), "\n"), "(see the comments in the policy): ")
		got, _, _ := strings.Cut(rest, "\n")

		if got != tt.want {
			t.Errorf("%s: the summary names %q, want %q", tt.lines, got, tt.want)
		}
	}
}

func TestFilesOfDifferentFormatsAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"keepalived.conf": "vrrp_instance api {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress { 10.0.0.1 }\n}\n",
		"haproxy.cfg":     "listen api\n bind 10.0.0.1:8443\n server cp1 10.0.0.11:6443 check\n",
		"defaults.cfg":    "defaults\n mode tcp\n",
		"commented.cfg":   "# was: ipvsadm -A -t 10.0.0.1:80\nlisten web\n bind 10.0.0.1:80\n server web1 10.0.0.11:80\n",
		"rules":           "-A -t 10.0.0.1:80 -s rr\n",
	} {
		err := os.WriteFile(name, []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}
	const guide = ", as docs/migration/haproxy.md says"
	for files, want := range map[string]string{
		"keepalived.conf haproxy.cfg": "import: haproxy.cfg is for haproxy, but another file is for keepalived; import them separately" + guide,
		"haproxy.cfg keepalived.conf": "import: keepalived.conf is for keepalived, but another file is for haproxy; import them separately" + guide,
		"keepalived.conf rules":       "import: rules is for ipvsadm, but another file is for keepalived; import them separately",
		"defaults.cfg haproxy.cfg":    "<nil>",
		"haproxy.cfg commented.cfg":   "<nil>",
	} {
		_, err := Import(strings.Fields(files), Options{})
		if fmt.Sprint(err) != want {
			t.Errorf("%s: got %v, want %s", files, err, want)
		}
	}
}

func TestACheckOfPatroniIsRecognisedInEachFormat(t *testing.T) {
	for format, text := range map[string]string{
		"haproxy":    "listen db\n bind 10.0.0.1:5432\n option httpchk /primary\n server a 192.168.0.1:5432 check\n",
		"keepalived": "virtual_server 10.0.0.1 5432 {\nreal_server 192.168.0.1 5432 {\nHTTP_GET {\nurl {\npath /primary\n}\n}\n}\n}\n",
		"ldirectord": "virtual=10.0.0.1:5432\n\treal=192.168.0.1:5432 masq\n\tservice=http\n\trequest=\"primary\"\n",
	} {
		path := filepath.Join(t.TempDir(), format)
		err := os.WriteFile(path, []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Import([]string{path}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		report := strings.Join(p.Report(), "\n")
		if !strings.Contains(report, "use check.patroni") {
			t.Errorf("%s: the report does not name check.patroni:\n%s", format, report)
		}
	}
}
