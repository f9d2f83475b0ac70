package simulate

import (
	"os"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/luatest"
)

func TestASimulatedOutagePrintsNoSecret(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("LUAVS_TEST_VARIABLE", "opensesame")
	if err := os.WriteFile(dir+"/key", []byte("Fi1eT0kenXy"), 0o600); err != nil {
		t.Fatal(err)
	}
	for hidden, expression := range map[string]string{
		"opensesame":  `env.get "LUAVS_TEST_VARIABLE"`,
		"Fi1eT0kenXy": `file.read "` + dir + `/key"`,
		"x7Kq2mZp9Lw": `"x7Kq2mZp9Lw"`,
	} {
		policy := `local function key() return (` + expression + `) end
virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" }
notify.webhook { url = "https://pager/", body = function() return { routing_key = key() } end }
on("down", function(ev)
  http.post("https://me:" .. key() .. "@api/hook/" .. key() .. "?k=" .. key(), { body = key() })
  exec.run { "/usr/bin/restart", ev.server.name, "192.168.0.1", "--key=" .. key(), stdin = key() }
  exec.shell("login -p" .. key())
  tcp.connect("192.168.0.9:6379"):send("AUTH " .. key())
end)`
		if err := os.WriteFile(dir+"/p.lua", []byte(policy), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		outage := Outage{Policies: []string{dir + "/p.lua"}, Allow: luatest.Everything, Down: []string{"web1"}, At: time.Now(), For: time.Minute}
		if err := outage.Play(&out); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), hidden) {
			t.Errorf("got %s in\n%s", hidden, &out)
		}
		for _, want := range []string{"@api/hook/", "/usr/bin/restart web1 192.168.0.1 --key=", "tcp.send", `message="web1 in web down`} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("want %s in\n%s", want, &out)
			}
		}
	}
}
