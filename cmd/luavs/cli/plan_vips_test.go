package cli

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
)

func TestAPlanShowsTheVIPsThatChange(t *testing.T) {
	on := func(prefix string) []vrrp.Address {
		return []vrrp.Address{{Prefix: netip.MustParsePrefix(prefix), Interface: "eth0"}}
	}
	running := []vrrp.Status{
		{Name: "web", Policy: "web.lua", ID: 51, Addresses: on("10.0.0.1/32")},
		{Name: "mail", Policy: "mail.lua", ID: 52, Addresses: on("10.0.0.2/32")},
	}
	const gone = "- vrrp web: VIP 10.0.0.1/32 on eth0, id 51"
	for name, c := range map[string]struct {
		vips []vrrp.Spec
		want string
	}{
		"another name":    {[]vrrp.Spec{{Name: "www", ID: 51, Addresses: on("10.0.0.1/32")}}, ""},
		"no vrrp":         {nil, gone},
		"another address": {[]vrrp.Spec{{Name: "web", ID: 51, Addresses: on("10.0.0.7/32")}}, "+ vrrp web: VIP 10.0.0.7/32 on eth0, id 51\n" + gone},
		"another id":      {[]vrrp.Spec{{Name: "web", ID: 15, Addresses: on("10.0.0.1/32")}}, "+ vrrp web: VIP 10.0.0.1/32 on eth0, id 15\n" + gone},
		"no address":      {[]vrrp.Spec{{Name: "web", ID: 51}}, "+ vrrp web: id 51\n" + gone},
	} {
		lines := vipChanges(running, func(policy string) bool { return policy == "web.lua" }, []config.Config{{VIPs: c.vips}})
		if got := strings.Join(lines, "\n"); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, c.want)
		}
	}
}
