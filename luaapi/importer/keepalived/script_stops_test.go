package keepalived

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhatStopsKeepalived(t *testing.T) {
	for script, want := range map[string]int{
		"systemctl stop keepalived":                                1,
		"sleep 1\nsystemctl disable --now keepalived.service":      2,
		"pidof nginx || /etc/init.d/keepalived stop":               1,
		"if [ $n = 0 ]; then service keepalived restart; fi":       1,
		"echo down; killall -9 keepalived":                         1,
		"kill `cat /var/run/keepalived.pid`":                       1,
		"pid=$(pidof keepalived)\nkill -TERM ${pid}":               2,
		`subprocess.run(["systemctl", "stop", "keepalived"])`:      1,
		"# systemctl stop keepalived":                              0,
		`logger "somebody should stop keepalived"`:                 0,
		"killall -0 keepalived":                                    0,
		"systemctl status keepalived && systemctl stop nginx":      0,
		"systemctl restart nginx >>/var/log/keepalived.log":        0,
		"/etc/keepalived/nginx.sh stop":                            0,
		"log=/var/log/keepalived.log\nsystemctl stop nginx >>$log": 0,
	} {
		if got := lineThatStopsKeepalived(script); got != want {
			t.Errorf("%q: line %d, want %d", script, got, want)
		}
	}
}

func TestAScriptThatStopsKeepalivedNeedsADecision(t *testing.T) {
	path := filepath.Join(t.TempDir(), "handover.sh")
	if err := os.WriteFile(path, []byte("#!/bin/sh\nsystemctl stop keepalived\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	instance := func(lines string) string {
		return "vrrp_instance db {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {\n10.0.0.1\n}\n" + lines + "\n}\n"
	}
	for _, text := range []string{
		instance("") + conf("notify_down "+path),
		instance("") + conf("MISC_CHECK {\nmisc_path "+path+"\n}"),
		instance(`notify_fault "/bin/sh -e ` + path + `"`),
		"vrrp_script up {\nscript " + path + "\n}\n" + instance("track_script {\nup\n}"),
	} {
		p := imported(t, "keepalived.conf", text, Options{VRRP: true})
		if p.Complete() || !strings.Contains(p.Text(), "line 2 of "+path) || !strings.Contains(p.Text(), "luavs yield db") {
			t.Errorf("no decision that names the script and its replacement:\n%s", p.Text())
		}
	}

	root, name := filepath.Split(path)
	p := imported(t, "keepalived.conf", instance("notify_fault /"+name), Options{VRRP: true, Root: root})
	if !strings.Contains(p.Text(), "line 2 of /"+name) {
		t.Errorf("no decision about the script in a copy of the files:\n%s", p.Text())
	}
}
