package simulate

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestWhichNotifiersHearOfAnOutageInAnotherFile(t *testing.T) {
	const notifier = `notify.webhook { url = "http://chat/", %s } `
	for policy, hears := range map[string]bool{
		fmt.Sprintf(notifier, ``):                                               true,
		fmt.Sprintf(notifier, ``) + `every("1m", function() end)`:               true,
		fmt.Sprintf(notifier, `services = {}`):                                  false,
		fmt.Sprintf(notifier, ``) + `alert "a" { function() return false end }`: true,
		fmt.Sprintf(notifier, ``) + `virtual_server "10.0.0.2:80" { check = check.tcp {}, real_server "192.168.0.9:80" }`: true,
	} {
		site := filepath.Join(t.TempDir(), "web.lua")
		err := os.WriteFile(site, []byte(droppedSite), 0o644)
		if err != nil {
			t.Fatal(err)
		}
		count := ", 0"
		if hears {
			count = ""
		}
		runStory(t, policy, fmt.Sprintf(`
			t:load %q
			t:load "p.lua"
			t:wait "1m"
			t:server("192.168.0.2:80"):refuses()
			t:wait "5m"
			t:expect_called("http.post", { body = "192.168.0.2" }%s)`, site, count))
	}
}
