package sourcelib

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/pool/discovery"
)

func TestTheDecodeFunctionOfEtcd(t *testing.T) {
	const policy = `use { servers_from = source.etcd {
		etcd = "http://127.0.0.1:2379", insecure = true, prefix = "/web",
		decode = function(key, value)
			if value == "absent" then return nil end
			if value == "odd" then return nil, "too odd" end
			if value == "raise" then error("raised") end
			return { key, port = 80, state = value, tags = { "new", zone = "a", none = json.null } }
		end,
	} }`
	d := load(t, policy).service.Sources[0]
	if d.ID != "etcd /web/ @http://127.0.0.1:2379" || !d.Lenient {
		t.Errorf("got %+v", d)
	}
	for value, want := range map[string]string{
		"drain":  `192.168.0.1:80 drain {"new":true,"zone":"a"}`,
		"absent": "<nil>",
		"odd":    "too odd",
		"raise":  "test.lua:6: raised",
		"off":    `field "state": want "active"`,
	} {
		e, err := d.Source.(*discovery.Etcd).Decode(t.Context(), "192.168.0.1", []byte(value))
		got := fmt.Sprint(err)
		if err == nil && e != nil {
			got = fmt.Sprintf("%v %s %s", e.Addr, e.AdminState, e.Tags)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}
