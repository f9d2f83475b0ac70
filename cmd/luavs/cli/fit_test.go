package cli

import (
	"context"
	"strings"
	"testing"

	"luavs/cmd/luavs/api"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

func TestOnlyStrictFitFailsForWhatThePeerAloneServes(t *testing.T) {
	const loss = "unlike lb1, this director lacks db"
	const warning = "warning: " + loss + "; those clients are not served while it is master\n"
	for _, test := range []struct {
		args             string
		lacksHere        bool
		wantCode         int
		wantOut, wantErr string
	}{
		{"", true, 0, "fit\n", warning},
		{"pair", true, 0, "fit\n", ""},
		{"--strict", true, 1, "not fit: " + loss + "\n", ""},
		{"--strict pair", true, 1, "not fit: " + loss + "\n", ""},
		{"", false, 0, "fit\n", ""},
		{"--strict", false, 0, "fit\n", ""},
	} {
		backup := status.Status{
			Policies: []status.PolicyStatus{{Name: "policy.lua"}},
			VIPs:     []vrrp.Status{{Name: "pair", ID: 51, State: vrrp.Backup, Fit: true}},
			Share: &cluster.Status{
				Peers:       []cluster.Peer{{Name: "lb1", State: cluster.PeerAgrees}},
				Differences: []cluster.Difference{{Kind: cluster.DiffersInService, Services: []string{"db"}, IsHere: test.lacksHere}},
			},
		}
		read := func(context.Context) (status.Status, error) { return backup, nil }
		socket := serveAdmin(t, &api.Server{History: &history.Log{}, Status: read})
		var out, errOut strings.Builder

		code := Main(append([]string{"fit", "--listen", socket}, strings.Fields(test.args)...), Env{Out: &out, Err: &errOut})

		if code != test.wantCode || out.String() != test.wantOut || errOut.String() != test.wantErr {
			t.Errorf("%+v: got the exit code %d, the output %q and the errors %q", test, code, &out, &errOut)
		}
	}
}
