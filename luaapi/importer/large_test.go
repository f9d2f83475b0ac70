package importer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/luaapi/syntax"
)

func TestExtendedALargeVirtualServerIsImported(t *testing.T) {
	// Half of the servers are already more than the constants of one Lua function.
	const servers = 26_000
	for _, tt := range []struct {
		name, head, tail string

		// twoServers has the verb %[1]s for the last two bytes of their addresses.
		twoServers string
	}{
		{
			name: "keepalived",
			head: "virtual_server 10.0.0.1 80 {\nprotocol TCP\n",
			twoServers: `real_server 10.1.%[1]s 80 {
				HTTP_GET {
					url {
						path /%[1]s
					}
				}
			}
			real_server 10.2.%[1]s 80 {
			}`,
			tail: "}\n",
		},
		{
			name:       "haproxy",
			head:       "listen web\nbind 10.0.0.1:80\n",
			twoServers: "server a%[1]s 10.1.%[1]s:80 check\nserver b%[1]s 10.2.%[1]s:80 check backup",
		},
		{
			name:       "ipvsadm",
			head:       "-A -t 10.0.0.1:80\n",
			twoServers: "-a -t 10.0.0.1:80 -r 10.1.%[1]s\n-a -t 10.0.0.1:80 -r 10.2.%[1]s",
		},
		{
			name:       "ldirectord",
			head:       "virtual=10.0.0.1:80\n",
			twoServers: "\treal=10.1.%[1]s gate\n\treal=10.2.%[1]s gate",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var lines strings.Builder
			for i := range servers / 2 {
				fmt.Fprintf(&lines, tt.twoServers+"\n", fmt.Sprintf("%d.%d", i/250, i%250+1))
			}
			path := filepath.Join(t.TempDir(), "large.conf")
			err := os.WriteFile(path, []byte(tt.head+lines.String()+tt.tail), 0o644)
			if err != nil {
				t.Fatal(err)
			}

			p, err := Import([]string{path}, Options{From: tt.name})
			if err != nil {
				t.Fatal(err)
			}

			if got := strings.Count(p.Text(), "real_server "); got != servers {
				t.Errorf("got %d real servers, want %d", got, servers)
			}
			_, err = syntax.Parse("policy.lua", []byte(p.Text()))
			if err != nil {
				t.Errorf("got %v, want a policy that compiles", err)
			}
		})
	}
}
