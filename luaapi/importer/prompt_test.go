package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

func importText(t *testing.T, text string) (*emit.Policy, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pasted")
	err := os.WriteFile(path, []byte(text), 0o644)
	if err != nil {
		t.Fatal(err)
	}
	return Import([]string{path}, Options{})
}

func TestPastedFromATerminal(t *testing.T) {
	sessions := []string{
		"PS1ipvsadm -A -t 10.0.0.1:80 -s rr\nPS1sudo ipvsadm -a -t 10.0.0.1:80 -r 192.168.0.1:80 -m\nPS1",
		"PS1ipvsadm -Sn\n-A -t 10.0.0.1:80 -s rr\n-a -t 10.0.0.1:80 -r 192.168.0.1:80 -m -w 1\n",
		"PS1cat ldirectord.cf\nvirtual=10.0.0.1:80\n\treal=192.168.0.1:80 masq\nPS1",
		"PS1cat haproxy.cfg\nlisten web\n bind 10.0.0.1:80\n server a 192.168.0.1:80\nPS1exit\n",
		"PS1cat keepalived.conf\nvirtual_server 10.0.0.1 80 {\n protocol TCP\n real_server 192.168.0.1 80 {\n }\n}\n",
	}
	for _, prompt := range []string{
		"[root@lb1 ~]# ", "[root@lb1 keepalived]#", "root@lb-1:/etc# ", "me@lb:~$ ", "lb1:~ # ", "bash-5.2# ", "$ ", "(env) me@lb ~ % ",
		"root@lb1# ", "root@lb.example.org:/etc # ", "me@lb etc $ ",
	} {
		for _, session := range sessions {
			text := strings.ReplaceAll(session, "PS1", prompt)
			p, err := importText(t, text)
			if err != nil {
				t.Errorf("%s\n%v", text, err)
			} else if !p.Complete() || !strings.Contains(p.Text(), `real_server "192.168.0.1`) || strings.Contains(p.Text(), "cat ") {
				t.Errorf("%s\ngot %s", text, p.Text())
			}
		}
	}
}

func TestRulesBehindABarePromptAreRefused(t *testing.T) {
	_, err := importText(t, "# ipvsadm -A -t 10.0.0.1:80\n# ipvsadm -a -t 10.0.0.1:80 -r 192.168.0.1\n")
	if err == nil || !strings.Contains(err.Error(), "remove that if it is a prompt") {
		t.Errorf("got %v", err)
	}
}

func TestARecipientWithACommentIsNoPrompt(t *testing.T) {
	const web = "virtual_server 10.0.0.1 80 {\n protocol TCP\n real_server 192.168.0.1 80 {\n }\n}\n"
	for _, line := range []string{
		"ops@example.org # on call", "ops@example.org #on call", "ops@example.org## on call", "ops@example.org ## on call",
		"ops@example.org !#1", "ops@localhost # on call",
	} {
		p, err := importText(t, "global_defs {\n smtp_server 127.0.0.1\n notification_email {\n  "+line+"\n }\n}\n"+web)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(p.Text(), `notify.mail { to = "ops@`) {
			t.Errorf("%s: got %s", line, p.Text())
		}
	}
}

func TestOnlyKeepalivedHasRecipients(t *testing.T) {
	p, err := importText(t, "root@lb # ipvsadm -A -t 10.0.0.1:80\nroot@lb.example.org# ipvsadm -a -t 10.0.0.1:80 -r 192.168.0.1\n")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(p.Text(), `real_server "192.168.0.1:80"`) {
		t.Errorf("got %s", p.Text())
	}
}
