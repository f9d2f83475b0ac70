package keepalived

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
	"luavs/luaapi/lua/compile"
)

// imported returns the policy for a configuration.
func imported(t testing.TB, path, text string, o Options) *emit.Policy {
	t.Helper()
	p := &emit.Policy{}
	if err := Import(p, []emit.File{{Path: path, Text: text}}, o); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAPolicyReadsLikeTheConfiguration(t *testing.T) {
	text, err := os.ReadFile("testdata/comments.conf")
	if err != nil {
		t.Fatal(err)
	}
	want := `require "keepalived"

-- The shop, as of last spring
-- Größe: 2 servers
virtual_server "10.99.1.1 80" {  -- tabs, and a comment
  delay_loop (6),  -- how often
  lb_algo "wrr",
  lb_kind "NAT",
  protocol "TCP",

  real_server "192.168.31.101 80" {  -- --[[ the first ]]
    weight (3),  -- three
  },
  -- real_server 192.168.31.109 80 {
  -- }
  real_server "192.168.31.102 80" {},
}
`
	if got := imported(t, "keepalived.conf", string(text), Options{}).Text(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// conf returns a configuration with more in its real server.
func conf(more string) string {
	return "virtual_server 10.0.0.1 80 {\nprotocol TCP\nreal_server 192.168.0.1 80 {\n" + more + "\n}\n}\n"
}

func TestNotes(t *testing.T) {
	for _, tt := range []struct {
		name, text, want string
		level            emit.Level
	}{
		{"misspelt", conf("weigth 1"), `weigth 1: unknown keyword (did you mean "weight"?); keepalived 2.2 ignores it`, emit.Changed},
		{"an equals sign", conf("weight=1"), `weight=1: unknown keyword (did you mean "weight"?); keepalived 2.2 ignores it`, emit.Changed},
		{"a quote", conf("virtualhost \"a"), `virtualhost "a: it has no value; left out`, emit.LeftOut},
		{
			"a quorum out of reach", strings.Replace(conf("weight 2"), "protocol", "quorum 2\nhysteresis 1\nprotocol", 1),
			"hysteresis 1: the weights of all servers add up to less than quorum plus hysteresis, so keepalived never uses them; LuaVS does", emit.Changed,
		},
		{"BFD", conf("BFD_CHECK {\nname a\n}"), "BFD_CHECK: LuaVS does not support BFD; add TCP_CHECK, or leave this virtual server to keepalived", emit.Impossible},
		{"DPVS", "virtual_server 10.0.0.1 80 {\nprotocol TCP\nlb_kind FNAT\nreal_server 1.1.1.1 80 { }\n}", "lb_kind FNAT: FNAT exists only in DPVS, not in Linux IPVS", emit.Impossible},
		{"any digit", conf("UDP_CHECK {\nrequire_reply 0X\n}"), "require_reply 0X: LuaVS compares whole bytes, so X cannot stand for any digit", emit.Impossible},
		{"two values", conf("weight 2 3"), "weight 2 3: keepalived reads only weight 2", emit.LeftOut},
		{"a value of a flag", strings.Replace(conf(""), "protocol", "alpha off\nprotocol", 1), "alpha off: keepalived reads only alpha", emit.LeftOut},
		{"a quote in a command", conf("notify_up \"/bin/a 'b\""), "notify_up \"/bin/a 'b\": it names no program, or a quote is not closed; left out", emit.LeftOut},
		{"a name", strings.Replace(conf(""), "real", "real_server web1 80 {\n}\nreal", 1), "real_server web1 80: keepalived ignores it, because it expects an IP address and a port, separated by a space", emit.Changed},
		{"no include", conf("") + "include none.conf", "include none.conf: no such file", emit.LeftOut},
		{"an include elsewhere", "include /etc/hostname", "include /etc/hostname: " + errOutside.Error(), emit.Impossible},
		{"a namespace", conf("") + "net_namespace blue", "net_namespace blue: run luavs in this namespace: ip netns exec blue luavs run ...", emit.Changed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := imported(t, filepath.Join(t.TempDir(), "keepalived.conf"), tt.text, Options{})
			if len(p.Notes) != 1 || p.Notes[0].Text != tt.want || p.Notes[0].Level != tt.level {
				t.Errorf("notes: %v; want %q", p.Notes, tt.want)
			}
			if p.Complete() == (tt.level == emit.Impossible) {
				t.Errorf("it is complete: %v", p.Complete())
			}
		})
	}
}

func TestALostServerIsReported(t *testing.T) {
	p := imported(t, "keepalived.conf", conf("real_server 192.168.0.2 80 {\nweight 3"), Options{})
	if report := p.Report(); !strings.Contains(report[0], "real_server 192.168.0.2 80: keepalived ignores it, because a } is missing") {
		t.Errorf("got %q", report)
	}
}

func TestAStrayBraceHidesNoUnreadInclude(t *testing.T) {
	p := imported(t, filepath.Join(t.TempDir(), "keepalived.conf"), conf("")+"}\ninclude /etc/web.d/*.conf", Options{})
	if p.Complete() {
		t.Errorf("no decision in\n%s", p.Text())
	}
}

func TestFilesOfAnotherMachine(t *testing.T) {
	root := writeFiles(t, map[string]string{
		"etc/keepalived/web.d/a.conf": conf("weight 2"), "srv/b.conf": conf("weight 3"), "srv/c.conf": conf("weight 4"),
	})
	if err := os.Symlink("/etc/hostname", filepath.Join(root, "srv/link.conf")); err != nil {
		t.Fatal(err)
	}
	p := imported(t, filepath.Join(root, "etc/keepalived/keepalived.conf"), "include web.d/*\ninclude /srv/{b,c}.conf\ninclude /srv/link.conf", Options{Root: root})
	for _, want := range []string{"weight (2)", "weight (3)", "weight (4)"} {
		if !strings.Contains(p.Text(), want) {
			t.Errorf("without %s:\n%s", want, p.Text())
		}
	}
	if p.Complete() {
		t.Error("a link led out of the directory")
	}
}

// writeFiles returns a new directory that has a file with each name and text.
func writeFiles(t *testing.T, texts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range texts {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAnIncludeSkipsHiddenFilesAndDirectories(t *testing.T) {
	dir := writeFiles(t, map[string]string{
		"a/web.conf": conf("weight 2"), "a/.old.conf": conf("weight 9"), "a/old/web.conf": conf("weight 9"),
		"b/.named.conf": conf("weight 3"), "c/.git/web.conf": conf("weight 9"),
	})
	p := imported(t, filepath.Join(dir, "keepalived.conf"), "include a/*\ninclude b/.*.conf\ninclude c/*/web.conf", Options{})
	text := p.Text()
	hasIncluded := strings.Contains(text, "weight (2)") && strings.Contains(text, "weight (3)")
	if !p.Complete() || !hasIncluded || strings.Contains(text, "weight (9)") {
		t.Errorf("got %s", text)
	}
}

func TestTheDirectoryOfAFileIsThatOnTheDirector(t *testing.T) {
	root := writeFiles(t, map[string]string{"etc/keepalived/web.conf": conf("notify_up ${_PWD}/up")})
	t.Chdir(root)
	for _, tt := range []struct{ path, root, want string }{
		{"etc/keepalived/keepalived.conf", "", root + "/etc/keepalived/up"},
		{"etc/keepalived/keepalived.conf", ".", "/etc/keepalived/up"},
		{root + "/etc/keepalived/keepalived.conf", root, "/etc/keepalived/up"},
	} {
		p := imported(t, tt.path, "include ${_PWD}/web.conf", Options{Root: tt.root})
		if !strings.Contains(p.Text(), "notify_up "+emit.Quote(tt.want)) {
			t.Errorf("%s below %q: want %s, got %s", tt.path, tt.root, tt.want, p.Text())
		}
	}
}

func TestInputThatGrowsIsRefused(t *testing.T) {
	dir := t.TempDir()
	self := filepath.Join(dir, "keepalived.conf")
	for name, text := range map[string]string{
		"a file in itself":     "include keepalived.conf\ninclude keepalived.conf",
		"a variable in itself": "$A=$A $A\n$A",
		"many times":           "~SEQ(A, 1, 100000) ~SEQ(B, 1, 100000) weight $A",
		"doubled":              "$A=" + strings.Repeat("x", 1<<16) + "\n" + strings.Repeat("$A $A $A\n", 10_000),
	} {
		if err := os.WriteFile(self, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		err := importLines(&emit.Policy{}, []emit.File{{Path: self, Text: text}}, Options{}, 2*maxSequence)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheLimitCountsLines(t *testing.T) {
	const lines = 7
	files := []emit.File{{Path: "f", Text: conf("TCP_CHECK { }") + "\n"}}
	if err := importLines(&emit.Policy{}, files, Options{}, lines); err != nil {
		t.Error(err)
	}
	err := importLines(&emit.Policy{}, files, Options{}, lines-1)
	if err == nil || !strings.HasPrefix(err.Error(), "f:7: the configuration has more than 6 lines") {
		t.Errorf("got %v", err)
	}
}

// FuzzImport reads any text. The policy must be Lua, whatever stands in it.
func FuzzImport(f *testing.F) {
	confs, err := filepath.Glob("testdata/*.conf")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range slices.Sorted(slices.Values(confs)) {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string) {
		p := &emit.Policy{}
		if err := importLines(p, []emit.File{{Path: filepath.Join(dir, "keepalived.conf"), Text: text}}, Options{ID: "here"}, 500); err != nil {
			return
		}
		if _, err := compile.Parse("policy.lua", []byte(p.Text())); err != nil {
			t.Errorf("%v\n%s", err, p.Text())
		}
	})
}
