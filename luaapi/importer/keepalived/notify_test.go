package keepalived

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestScripts(t *testing.T) {
	instance := func(lines string) string {
		return "vrrp_instance web {\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {\n10.0.0.1\n}\n" + lines + "\n}\n"
	}
	tracked := func(script string) string {
		return "vrrp_script up {\nscript " + script + "\n}\n" + instance("track_script {\nup\n}")
	}
	global := func(lines string) string { return "global_defs {\n" + lines + "\n}\n" }
	suspended := func(text string) string { return strings.Replace(text, "protocol", "ha_suspend\nprotocol", 1) }
	const mail = "notification_email {\nops@example.org\n}\nsmtp_server 192.0.2.1"
	dir := t.TempDir()
	script := func(name, text string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.WriteFile(path, []byte(text), mode), os.Chmod(path, mode)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, tt := range []struct {
		name, text, code, without, flags string
		decision                         bool
	}{
		{name: "the first one holds", text: instance("notify /a/b\nnotify /c/d"), code: `notify = "/a/b"`, flags: " --allow-exec=/a --exec-user"},
		{name: "quotes", text: instance(`notify_stop "/a/b 'c d'"`), code: `notify_stop = { "/a/b", "c d" }`},
		{name: "a relative path", text: instance("notify a/b"), code: `notify = "/a/b"`},
		{
			name: "users", text: instance("notify /a/b ann") + global("script_user zoe"),
			code: `notify = { "/a/b", user = "ann" }`, flags: "--exec-user zoe --exec-user ann",
		},
		{name: "the user of a real server's script", text: conf("notify_up /a/b ann"), code: `notify_up { "/a/b", user = "ann" }`},
		{name: "security", text: global("enable_script_security") + instance("notify /a/b"), flags: "--exec-user keepalived_script"},
		{name: "a missing program", text: instance("notify no-such-program"), flags: "--allow-exec=/usr/local/bin --allow-exec=/usr/local/sbin"},
		{name: "killall", text: tracked(`"/usr/bin/killall -0 haproxy"`), code: `check.process { "haproxy"`},
		{name: "a part of a name", text: tracked(`"pgrep redis"`), code: `check.exec { "pgrep", "redis"`},
		{name: "a redirection", text: tracked(`"</dev/tcp/127.0.0.1/80"`), code: `"</dev/tcp/127.0.0.1/80"`, flags: "--allow-exec=/bin "},
		{name: "shutdown", text: global("shutdown_script /a/b") + instance(""), code: "scripts.daemon {\n  shutdown_script = \"/a/b\""},
		{
			name: "mail", text: global("notification_email {\nops@example.org\n}\nsmtp_server 192.0.2.1") + instance("smtp_alert"),
			code: `notify.mail { to = "ops@example.org", server = "192.0.2.1:25", tls = "none" }`,
		},
		{name: "mail about real servers", text: global(mail) + conf(""), code: "notify.mail"},
		{name: "no mail about real servers", text: global(mail+"\nsmtp_alert_checker off\nsmtp_alert") + conf(""), without: "notify.mail {"},
		{name: "no mail about this server", text: global(mail) + conf("smtp_alert false"), without: "notify.mail {"},
		{name: "no mail about VRRP", text: global(mail) + instance(""), without: "notify.mail {"},
		{name: "a line of shell", text: tracked(`"[[ -f /run/down ]] && exit 1 || exit 0"`), code: "never ran it", without: "track ="},
		{name: "a line of shell in a checker", text: conf("MISC_CHECK {\nmisc_path \"exit 1\"\n}"), code: "never ran it", without: "MISC_CHECK"},
		{name: "a subshell with a path", text: tracked(`"(/a/b || exit 1)"`), code: "never ran it", without: "track ="},
		{name: "an assignment of a path", text: conf(`notify_up "HOME=/a /a/b"`), code: "never ran it", without: "/HOME"},
		{name: "a missing script", text: tracked("/no/such/script"), code: "optional = true"},
		{name: "a script that is not executable", text: tracked(script("plain", "#!/bin/sh\n", 0o644)), code: "optional = true"},
		{name: "a missing program of a checker", text: conf("MISC_CHECK {\nmisc_path /no/such/script\n}"), code: "optional = true"},
		{name: "a checker that runs", text: conf("MISC_CHECK {\nmisc_path " + script("check", "#!/bin/sh\n", 0o755) + "\n}"), without: "optional"},
		{name: "a script that runs", text: tracked(script("good", "#!/bin/sh\n", 0o755)), without: "optional"},
		{name: "a script without an interpreter", text: tracked(script("bare", "exit 0\n", 0o755)), code: "#!/bin/sh", decision: true},
		{name: "a script that others can change", text: conf("notify_up " + script("open", "#!/bin/sh\n", 0o777)), decision: os.Geteuid() == 0},
		{name: "ha_suspend", text: suspended(conf("")), code: "ha_suspend,"},
		{name: "ha_suspend with a program", text: suspended(conf("MISC_CHECK {\nmisc_path /a/b\n}")), decision: true},
		{name: "a redirection in place of a user", text: instance(`notify_master "/a/b c"> /tmp/log`), decision: true},
		{name: "an option in place of a user", text: conf("notify_up /a/b --up"), decision: true},
		{name: "an address in place of a user", text: conf("notify_up /a/b 10.0.0.1:80"), decision: true},
		{name: "a FIFO", text: global("vrrp_notify_fifo /run/fifo") + instance(""), decision: true},
		{name: "notify_deleted", text: instance("notify_deleted /a/b"), decision: true},
		{name: "keepalived itself", text: instance(`notify_fault "/bin/systemctl stop keepalived"`), decision: true},
		{name: "ipvsadm", text: conf(`notify_down "/sbin/ipvsadm -C"`), decision: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := imported(t, "keepalived.conf", tt.text, Options{})
			hasTooMuch := tt.without != "" && strings.Contains(p.Text(), tt.without)
			if !strings.Contains(p.Text(), tt.code) || hasTooMuch || !strings.Contains(p.Needs.String(), tt.flags) || p.Complete() == tt.decision {
				t.Errorf("got the flags%s and\n%s", &p.Needs, p.Text())
			}
		})
	}
}
