package operator

import (
	"slices"
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

func TestANameMeansTheListedServer(t *testing.T) {
	const oldAddr, newAddr = "192.168.0.4:80", "192.168.0.4:81"
	var listed Target
	listed.Server, listed.Addr = "web4", newAddr
	removed, absent, drained := listed, listed, listed
	removed.Addr, removed.Removed = oldAddr, true
	drained.AdminState.Kind = model.AdminDrain
	absent.Addr, absent.Absent, absent.AdminState = oldAddr, true, drained.AdminState
	elsewhere := removed
	elsewhere.ServiceKey = ipvstest.VIP(2)

	type servers = []Target
	for name, test := range map[string]struct {
		verb, server string
		candidates   servers
		want         []string
	}{
		"weight":                    {request.DoWeight, "web4", servers{listed, removed}, []string{newAddr}},
		"weight by IP":              {request.DoWeight, "192.168.0.4", servers{listed, removed}, []string{newAddr}},
		"remove":                    {request.DoRemove, "web4", servers{listed, elsewhere}, []string{newAddr}},
		"drain":                     {request.DoDrain, "web4", servers{listed, removed}, []string{newAddr}},
		"drain by address":          {request.DoDrain, oldAddr, servers{listed, removed}, []string{oldAddr}},
		"drain of the machine":      {request.DoDrain, "192.168.0.4", servers{listed, removed}, []string{newAddr, oldAddr}},
		"drain without a successor": {request.DoDrain, "web4", servers{listed, elsewhere}, []string{newAddr, oldAddr}},
		"resume":                    {request.DoResume, "web4", servers{drained, absent}, []string{newAddr}},
		"resume after a rebuild":    {request.DoResume, "web4", servers{listed, absent}, []string{oldAddr}},
	} {
		targets, err := Command{request.Command{Do: test.verb, Server: test.server}.From("")}.resolve(test.candidates)

		var got []string
		for _, target := range targets {
			got = append(got, target.Addr)
		}
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, test.want)
		}
	}
}
