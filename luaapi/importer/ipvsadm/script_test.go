package ipvsadm

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// shorthand makes a script of a line in which ~ is a line break.
var shorthand = strings.NewReplacer(
	"~", "\n",
	"WEB", "ipvsadm -A -t 10.0.0.1:80",
	"ADD ", "ipvsadm -a -t 10.0.0.1:80 -r 192.168.0.",
	"DEL ", "ipvsadm -d -t 10.0.0.1:80 -r 192.168.0.",
	"WEIGH ", "ipvsadm -e -t 10.0.0.1:80 -r 192.168.0.1 -w ",
)

// importScript returns the policy of a script without its comments, and whether it needs no decision.
func importScript(t *testing.T, script string) (code string, isComplete bool) {
	t.Helper()
	p := &emit.Policy{}
	err := Import(p, []emit.File{{Path: "f", Text: script}}, resolve)
	if err != nil {
		t.Fatalf("%s\n%v", script, err)
	}
	return strings.TrimSpace(layout.ReplaceAllString(p.Text(), " ")), p.Complete()
}

// expectAsInShell compares the policy of a script with that of the rules which a real shell runs.
func expectAsInShell(t *testing.T, script string) {
	t.Helper()
	const recorder = `exec 3>&1 >/dev/null
		ipvsadm() {
			case $1 in
			-R) cat >&3 ;;
			-L*) echo "$table" | grep -F "$3" ;;
			*) table=$(printf '%s\n' "$table" "$*"); printf '%s\n' "$*" >&3 ;;
			esac
		}
	`
	rules, err := exec.Command("sh", "-c", recorder+script+"\n:", "script", "start").Output()
	if err != nil {
		t.Fatalf("%s\n%v", script, err)
	}
	want, _ := importScript(t, string(rules))
	got, isComplete := importScript(t, script)
	if got != want || !isComplete {
		t.Errorf("%s\ngot  %s\nwant %s", script, got, want)
	}
}

func TestScriptsMakeTheSameTableAsInTheShell(t *testing.T) {
	for _, script := range []string{
		"ipvsadm -C; WEB; N=2; ADD $N",
		"WEB && ADD 1 || exit~ADD 2 | cat~(ADD 3)",
		"WEB~ADD 1~exit 0~ADD 2",
		"echo '~-A -f 1~-A -f 2~' | ipvsadm -R",
		"cat <<END | ipvsadm -R~-A -f 1~END",
		"WEB~: <<END~ADD 2~END~ADD 1",
		"N=4~ipvsadm -R <<END~-A -f $N~END",
		"WEB~: <<END~END~: <<-'END'~\tEND~ADD 1",
		"WEB~X=`cat <<END~text~END`~ADD 1",
		"WEB~ADD 1~ADD 2~[ -d / ] || exit 1~DEL 1",
		"[ -d / ] || exit 0~WEB~ADD 1",
		"if [ -f /none ]; then echo running; else WEB; ADD 1; fi",
		"for i in 1 2; do DEL $i; done~WEB~for i in 1 2; do echo $i; done~ADD 1",
		"case $1 in~stop) WEIGH 0;;~restart|[Ss]tart) WEB; ADD 1; ADD 2; DEL 2;;~*) exit 1~esac",
		`if [ "x$1" = xstop ]; then ipvsadm -C; elif test "$1" != start; then exit 2; else WEB; fi`,
		"up() { WEB; return; ADD 1; }~down() { ipvsadm -C; }~main() { case ${1:-} in start) up;; stop) down;; esac; }~main \"$@\"",
		"one() { ADD $1; }~WEB~one 1~one 2",
		"ENV=live~N=1~case $ENV in live) N=2;; esac~WEB~ADD $N~if [ $ENV = lab ]; then ADD 9; fi",
		"if ! WEB; then exit; fi~ADD 1~if false; then ADD 2; fi",
		"N=1~WEB~N=2 ADD $N",
		"start() { WEB; R=$?; [ $R -ne 0 ] && return $R; ADD 1; }~\"$@\"",
		"trap 'ipvsadm -C' TERM~WEB",
		"V=10.0.0.1~if ! ipvsadm -Ln | grep -q \"$V:80\"; then~WEB~fi~ADD 1",
		`WEB~ipvsadm -Ln | grep -q "^TCP  10.0.0.1:443 " || ADD 1`,
		`WEB~ipvsadm -Ln | grep -qE "^TCP\s+10.0.0.1:443\s" || ADD 1`,
		`WEB~if [ $(ipvsadm -Ln | grep -c 192.168.0.1) -eq 0 ]; then ADD 1; fi`,
		`WEB~FOUND=$(ipvsadm -Ln | grep 192.168.0.1)~ADD 1~if [ -z "$FOUND" ]; then ADD 2; fi`,
		"if ! ipvsadm -L -t 10.0.0.1:80 2>/dev/null; then~WEB~fi~ADD 1",
		"WEB~ADD 1~ipvsadm -L -n | grep 192.168.0.2 >/dev/null || ADD 2",
		"WEB~ipvsadm -A -f 1~ipvsadm -a -f 1 -r 192.168.0.1~ipvsadm -Ln -t 10.0.0.1:80 | grep -q 192.168.0.1 || ADD 1",
		"WEB~echo 'to undo: ipvsadm -C'",
	} {
		expectAsInShell(t, shorthand.Replace(script))
	}
}

func TestScriptsThatCannotRunInATest(t *testing.T) {
	want, _ := importScript(t, shorthand.Replace("WEB~ADD 1"))
	for _, script := range []string{
		"N=1~. /etc/rc.d/init.d/functions~WEB~ADD $N",
		". /etc/default/lvs~N=1~WEB~ADD $N",
		"case $1 in~up) WEB; ADD 1;;~down) ipvsadm -C;;~*) exit 1;;~esac",
		"start() { WEB; ADD 1; }~stop() { ipvsadm -C; }",
		"on() { WEB; ADD 1; }~case ${1,,} in~start) on;;~stop) ipvsadm -C;;~esac",
		"if [[ $1 == start ]]; then WEB; ADD 1; else ipvsadm -C; fi",
		"$IPTABLES -A INPUT -j ACCEPT~WEB\r~ADD 1\r~",
		"WEB~ipvsadm -Ln~IP Virtual Server version 1.2.1 (size=4096)~  -> RemoteAddress:Port~ADD 1 \\~ -g",
		"WEB~#" + strings.Repeat(" ", maxScriptBytes/2) + "~#" + strings.Repeat(" ", maxScriptBytes/2) + "~ADD 1",
	} {
		got, _ := importScript(t, shorthand.Replace(script))
		if got != want {
			t.Errorf("%.200s\ngot %s", script, got)
		}
	}
}

func TestWhatOnlyAShellCanTellIsNamed(t *testing.T) {
	for script, line := range map[string]int{
		"N=1~for N in 2 3; do~ADD $N~done":             3,
		"N=1~for N in 2 3; do :; done~ADD $N":          3,
		"while sleep 1; do~ADD 1~done":                 2,
		"if [ -f on ]; then~ADD 1~fi":                  2,
		"ADD 1~ping -c1 web1 || DEL 1":                 2,
		"[ -f small ] && exit~ADD 1":                   2,
		"N=1~[ -f on ] && N=2~ADD $N":                  3,
		"N=1~N+=2~ADD $N":                              3,
		"N=1~((N++))~ADD $N":                           3,
		"N=1~read N~ADD $N":                            3,
		"N=1~printf -v N 2~ADD $N":                     3,
		"N=1~f() { local N=2; }~f~ADD $N":              4,
		"N=1~. ./lvs.conf~ADD $N":                      3,
		"N=1~IFS=1~ADD $N":                             3,
		"case $1 in~spare) ADD 9;;~esac":               2,
		"ipvsadm -Ln | grep 10.0.0.1:8 || ADD 1":       1,
		"ipvsadm -Ln | grep -v 10.0.0.2 || ADD 1":      1,
		"ipvsadm -Lnc | grep 10.0.0.2 || ADD 1":        1,
		"ip addr | grep 10.0.0.2 || ADD 1":             1,
		"ipvsadm -L -t 10.0.0.1:80 || ADD 1":           1,
		"ipvsadm -L -t $VIP || ADD 1":                  1,
		"ipvsadm -L | grep -E '10.0.0.2|TCP' || ADD 1": 1,
		"ipvsadm -L | grep $OPT 10.0.0.2 || ADD 1":     1,
		"[ -n $(ipvsadm -L | grep 1.2.3.4) ] && ADD 1": 1,
		"sort rules | ipvsadm -R":                      1,
		"trap 'ipvsadm -C' EXIT":                       1,
		"ADD $1":                                       1,
		". ./more.sh":                                  1,
		"eval $MORE":                                   1,
		"sh -c 'ADD 1'":                                1,
		"sh <<END~ADD 1~END":                           1,
		"OUT=$(ADD 1)":                                 1,
		"ipvsadm-restore <rules":                       1,
		"f() { f; f; }~f":                              1,
		"if true; then~ADD 1":                          1,
		"case $(hostname) in~a) ADD 1;;~esac":          2,
		"case $1 in~a) ADD 1;;~b) ADD 2;;~*) ;;~esac":  2,
	} {
		got, _ := importScript(t, shorthand.Replace("WEB~"+script))

		_, first, _ := strings.Cut(got, "error ")
		if !strings.Contains(first, fmt.Sprintf("f:%d: ", line+1)) || !strings.Contains(first, "ipvsadm -Sn") {
			t.Errorf("%s: want an error for line %d, got %s", script, line+1, got)
		}
	}
}

func TestARuleThatNeverRunsIsNamedIfNoOtherDoes(t *testing.T) {
	importAll(t, true, []row{{"setup() {|ipvsadm -A -t 10.0.0.1:80|}", `error "f:2:`}})
}

// randomCode returns statements that are nested up to a depth. Their simplest parts may be one of more.
func randomCode(r *rand.Rand, depth int, more ...string) string {
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	if depth == 0 {
		number := fmt.Sprint(1 + r.IntN(9))
		return pick(slices.Concat(more, []string{"N=" + number, "WEIGH $N", "WEIGH " + number, "echo", "exit 0"})...)
	}
	form := pick("<a>; <b>", "<a>; <b>", "if <if>; then <a>; else <b>; fi", "<if> && { <a>; }", "<if> || { <a>; }; <b>",
		"( <a> )", "{ <a>; } & wait", "for N in 1 2; do <a>; done", "case $N in 1) <a>;; *) <b>;; esac")
	return strings.NewReplacer(
		"<if>", pick("[ -d / ]", "[ -f / ]", "[ $N = 1 ]", "! [ $N = 1 ]", `[ "$1" = start ]`),
		"<a>", randomCode(r, r.IntN(depth), more...),
		"<b>", randomCode(r, r.IntN(depth), more...),
	).Replace(form)
}

func TestARandomScriptIsRefusedOrImportedAsInTheShell(t *testing.T) {
	const scripts, depth = 300, 3
	r := rand.New(rand.NewPCG(1, 1))
	accepted := 0
	for range scripts {
		function, main := randomCode(r, depth, "return", "return"), randomCode(r, depth, "f", "f", "f")
		script := shorthand.Replace("N=1; WEB; ADD 1~f() { " + function + "; }~" + main + "~ADD 2 -w $N")
		if _, isComplete := importScript(t, script); isComplete {
			accepted++
			expectAsInShell(t, script)
		}
	}
	if accepted < scripts/10 {
		t.Errorf("only %d of %d scripts were accepted", accepted, scripts)
	}
}

func TestDeepNestingIsRefused(t *testing.T) {
	_, isComplete := importScript(t, strings.Repeat("(", maxScriptBytes))
	if isComplete {
		t.Error("the script was accepted")
	}
}
