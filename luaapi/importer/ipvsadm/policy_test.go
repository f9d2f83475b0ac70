package ipvsadm

import (
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

func resolve(name string) ([]netip.Addr, error) {
	if name != "web1" {
		return nil, errors.New("no such host")
	}
	return []netip.Addr{netip.MustParseAddr("fd00::7"), netip.MustParseAddr("192.168.0.7")}, nil
}

// A row is a file in which | ends a line, and a part of its policy.
type row struct{ file, want string }

// layout matches comments and white space.
var layout = regexp.MustCompile(`(\s|-- .*)+`)

// importAll imports each row. Either all need a decision, or none does.
func importAll(t *testing.T, needDecision bool, rows []row) {
	t.Helper()
	for _, r := range rows {
		p := &emit.Policy{}
		err := Import(p, []emit.File{{Path: "f", Text: strings.ReplaceAll(r.file, "|", "\n")}}, resolve)
		code := strings.ReplaceAll(layout.ReplaceAllString(p.Text(), " "), ", }", " }")
		if err != nil || p.Complete() == needDecision || !strings.Contains(code, r.want) {
			t.Errorf("%s: want %s, got %v\n%s", r.file, r.want, err, code)
		}
	}
}

const (
	web    = "|-A -t 10.0.0.1:80|"
	server = "-a -t 10.0.0.1:80 -r "
)

func TestRules(t *testing.T) {
	importAll(t, false, []row{
		{web + server + "192.168.0.1", `virtual_server "10.0.0.1:80" { scheduler = "wlc", forward = "dr", real_server "192.168.0.1:80" }`},
		{web + server + "192.168.0.1:81 -m -w 0", `scheduler = "wlc", real_server "192.168.0.1:81" { weight = 0 }`},
		{web + server + "192.168.0.1:81 -i", `forward = "tunnel", real_server "192.168.0.1:80"`},
		{web + server + "web1 -mw3 -x9 --l-threshold=5", `"192.168.0.7:80" { weight = 3, upper_threshold = 9, lower_threshold = 5 }`},
		{web + server + "192.168.0.1 -i --tun-type gue --tun-port 6080 --tun-remcsum", `tunnel = { type = "gue", port = 6080, checksum = "remcsum" }`},
		{"-A -t [fd00::1]:80|-a -t [fd00::1]:80 -r web1", `real_server "[fd00::7]:80"`},
		{"-A -f 7 -6|-a -f 7 -6 -r web1:81", `fwmark = 7, family = "inet6", scheduler = "wlc", forward = "dr", real_server "[fd00::7]:81"`},
		{"-A -f -1", "fwmark = 4294967295"},
		{"-Au 10.0.0.1:53 -srr -o", `protocol = "udp", scheduler = "rr", one_packet = true`},
		{"-A -t 10.0.0.1:80 -s mh", "scheduler_flags = {}"},
		{"-A -t 10.0.0.1:80 -s sh -b sh-port", `scheduler_flags = { "sh-port" }`},
		{"-A -t 10.0.0.1:80 -p60 -M 255.255.0.0", `persistence = 60, persistence_netmask = "255.255.0.0"`},

		{web + server + "192.168.0.2|" + server + "192.168.0.1", `real_server "192.168.0.2:80", real_server "192.168.0.1:80"`},
		{"-A -t 10.0.0.2:80" + web, `} virtual_server "10.0.0.1:80"`},
		{web + server + "192.168.0.1|-e -t 10.0.0.1:80 -r 192.168.0.1 -w 4", "{ weight = 4 }"},
		{web + server + "192.168.0.1|-d -t 10.0.0.1:80 -r 192.168.0.1", `{ scheduler = "wlc" }`},
		{web + server + "192.168.0.1|-C" + web, `{ scheduler = "wlc" }`},
	})
}

func TestScripts(t *testing.T) {
	const want = `virtual_server "10.0.0.1:80" { scheduler = "rr" }`
	importAll(t, false, []row{
		{`sudo /sbin/ipvsadm -A -t "10.0.0.1:80" \| -s rr >/dev/null # -s wrr`, want},
		{"export IP='10.0.0.1'|VIP=$IP:80;|$IPVSADM -A -t ${VIP} -s rr", want},
		{"IPVSADM=$(which ipvsadm)|$SUDO $IPVSADM -A -t 10.0.0.1:80 -s rr", want},
		{"$SUDO $IPVSADM -A -t 10.0.0.1:80 -s rr && $SUDO $IPVSADM -L", want},
		{"$IPVSADM -A -t 10.0.0.1:80 -s rr >> $LOG 2>&1 && $IPVSADM -L", want},
		{"modprobe ip_vs|ipvsadm --set 1 2 3|ipvsadm -A -t 10.0.0.1:80 -s rr|ipvsadm -L -n", want},
		{"case $1 in|start)|ipvsadm -A -t 10.0.0.1:80 -s rr|;;|stop)|ipvsadm -D -t 10.0.0.1:80|ipvsadm -C|esac", want},
	})
}

func TestWhatNeedsADecision(t *testing.T) {
	const shell = "only a shell can tell"
	importAll(t, true, []row{
		{"ipvsadm -A -t $VIP", shell},
		{"$IPVSADM -A -t 10.0.0.1:80 $OPTS", shell},
		{"$IPVSADM -A -t 10.0.0.1:80 $OPTS && $IPVSADM -L", shell},
		{"ipvsadm -A -t 10.0.0.1:80 $OPTS; $SUDO $IPVSADM -L", shell},
		{"ipvsadm -A -t 10.0.0.1:80 ${OPTS%;} && $IPVSADM -L", shell},
		{"ipvsadm -A -t 10.0.0.1:80 >$LOG $OPTS && $IPVSADM -L", shell},
		{"ipvsadm -A -t 10.0.0.1:80 && $MORE && $IPVSADM -L", shell},
		{"VIP=10.0.0.1:80|VIP=`cat vip`|ipvsadm -A -t $VIP", shell},
		{"test -e on && ipvsadm -A -t 10.0.0.2:80" + web, shell},
		{web + server + "web2", "--resolve web2=IP"},
		{web + server + "192.168.0.1 -b", "full NAT"},
		{"case $1 in" + web + "ipvsadm -C", `error "f:1:`},
		{"ipvsadm -R <<END|-A -t 10.0.0.1:80", "unclosed here-document"},
		{web + ": <<-END|  END|" + server + "192.168.0.1", "unclosed here-document"},
		{web + web, `error "f:4:`},
		{server + "192.168.0.1", `error "f:1:`},
	})
}

func TestFilesWithoutAPolicy(t *testing.T) {
	for text, want := range map[string]string{"# ipvsadm -A -t 10.0.0.1:80": "no rule adds", `-A -t 10.0.0.1:80 \`: "cut off"} {
		if err := Import(&emit.Policy{}, []emit.File{{Text: text}}, resolve); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestAnErrorInAServiceKeepsItsServers(t *testing.T) {
	importAll(t, true, []row{
		{"-A -t 10.0.0.1:80 -p long|-a -t 10.0.0.1:80 -r 192.168.0.1 -m -w 3", `real_server "192.168.0.1:80" { weight = 3 }`},
	})
}
