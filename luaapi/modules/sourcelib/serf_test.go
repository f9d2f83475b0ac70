package sourcelib

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

func TestAPauseLeavesHalfOfTheServers(t *testing.T) {
	for servers, want := range map[string]bool{ // the first is to be paused
		"up up":                     true,
		"up":                        false,
		"up drained":                false,
		"up drained up up":          true,
		"up drained drained up":     false,
		"up failed":                 false,
		"up failed suspect up":      false,
		"up failed up up":           true,
		"up standby standby up":     true,
		"failed failed failed up":   true,
		"failed drained drained up": false,
	} {
		v := &model.ServiceView{Settled: true}
		for i, word := range strings.Fields(servers) {
			srv := &model.ServerView{Destination: ipvstest.Dest(fmt.Sprint(i+1, "=1")), Configured: 1, State: model.StateUp}
			switch word {
			case "up":
				v.Members = append(v.Members, srv.Destination)
			case "suspect":
				v.Members, v.Suspects = append(v.Members, srv.Destination), append(v.Suspects, srv.Destination.Addr)
			case "drained":
				srv.State, srv.AdminState.Kind = model.StateDraining, model.AdminDrain
			case "failed":
				srv.State, srv.WhyDown = model.StateDown, model.CheckFailed
			}
			v.Servers = append(v.Servers, srv)
		}
		if got := mayPause(v, v.Servers[0]); got != want {
			t.Errorf("%s: got %v", servers, got)
		}
	}
}

func TestAPayloadNamesOneMember(t *testing.T) {
	web, spaced := &model.ServerView{Name: "web", Origin: "serf"}, &model.ServerView{Name: "web two", Origin: "serf"}
	v := &model.ServiceView{Servers: []*model.ServerView{web, spaced, {Name: "declared"}}}
	for payload, want := range map[string]*model.ServerView{
		"web\n":                web,
		"web 192.0.2.1 role":   web,
		"web\t2001:db8::1\t\n": web,
		"web two":              spaced,
		"web three":            nil,
		"declared":             nil,
		"":                     nil,
	} {
		if got := namedMember(v, "serf", payload); got != want {
			t.Errorf("%q: got %v, want %v", payload, got, want)
		}
	}
}
