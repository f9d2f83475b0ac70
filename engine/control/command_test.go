package control

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// An Order is a command of an operator, such as `luavs drain web1`.

// commandTargetsOf returns the servers from which a command can select. Each line has the key and the name of a
// service, and the name, address and state of a server. An underscore in the key stands for a space. The server "-" is
// not declared, but in rotation because the policy function has returned its address.
func commandTargetsOf(lines ...string) (all []commandTarget) {
	states := map[string]model.State{"up": model.StateUp, "draining": model.StateDraining, "down": model.StateDown}
	for _, line := range lines {
		words := strings.Fields(line)
		target := commandTarget{state: states[words[4]], undeclared: words[2] == "-"}
		target.Subject = history.Subject{
			Service: strings.ReplaceAll(words[0], "_", " "),
			Name:    words[1],
			Server:  strings.Trim(words[2], "-"),
			Addr:    words[3],
		}
		if target.state == model.StateDraining {
			target.adminState = model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator}
		}
		all = append(all, target)
	}
	return all
}

var threeServices = commandTargetsOf(
	"tcp_10.0.0.1:80 web a 192.168.0.1:80 up",
	"tcp_10.0.0.1:80 web b 192.168.0.2:80 draining",
	"tcp_10.0.0.1:80 web - 192.168.0.9:80 up",
	"tcp_10.0.0.2:80 app a 192.168.0.1:80 down",
	"tcp_10.0.0.3:81 api c 192.168.0.1:81 draining",
)

func TestACommandSelectsServersByAddressNameAndService(t *testing.T) {
	const allPorts = "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81"
	tests := []struct {
		order Order
		want  string
	}{
		{Order{Do: "drain", Server: "192.168.0.1:80"}, "web 192.168.0.1:80, app 192.168.0.1:80"},
		{Order{Do: "drain", Server: "192.168.0.1"}, allPorts},
		{Order{Do: "maintenance", Server: "192.168.0.1"}, allPorts},
		{Order{Do: "weight", Server: "192.168.0.1", All: true}, allPorts},
		{Order{Do: "drain", Server: "192.168.0.1", All: true}, allPorts},
		{Order{Do: "drain", Server: "192.168.0.1", Service: "api"}, "api 192.168.0.1:81"},
		{Order{Do: "drain", Server: "b"}, "web 192.168.0.2:80"},
		{Order{Do: "drain", Server: "a", Service: "app"}, "app 192.168.0.1:80"},
		{Order{Do: "drain", Server: "a", Service: "10.0.0.2:80"}, "app 192.168.0.1:80"},
		{Order{Do: "drain", Server: "a", Service: "tcp 10.0.0.2:80"}, "app 192.168.0.1:80"},
		{Order{Do: "resume", Server: "192.168.0.1"}, "api 192.168.0.1:81"},
	}
	for _, tt := range tests {
		targets, err := tt.order.resolve(threeServices)
		if err != nil {
			t.Errorf("%+v: %v", tt.order, err)
			continue
		}

		var selected []string
		for _, target := range targets {
			selected = append(selected, target.Name+" "+target.Addr)
		}
		if got := strings.Join(selected, ", "); got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.order, got, tt.want)
		}
	}
}

func TestADrainSelectsAllAddressesWithItsName(t *testing.T) {
	candidates := commandTargetsOf(
		"tcp_10.0.0.1:80 web a 192.168.0.1:80 up",
		"tcp_10.0.0.1:443 tls a 192.168.0.1:443 up",
	)

	targets, err := Order{Do: "drain", Server: "a"}.resolve(candidates)

	if len(targets) != 2 {
		t.Errorf("got %d servers and the error %v, want 2 servers", len(targets), err)
	}
}

func TestACommandSaysWhyItSelectsNoServer(t *testing.T) {
	hosts := commandTargetsOf(
		"tcp_10.0.0.1:80 web shop-1.example.net 192.168.0.1:80 up",
		"tcp_10.0.0.1:80 web shop-17.example.net 192.168.0.17:80 up",
		"tcp_10.0.0.1:80 web shop-1.example.org 192.168.1.1:80 up",
		"tcp_10.0.0.1:80 web shop-17.dr.example.net 192.168.1.17:80 up",
	)
	tests := []struct {
		order      Order
		candidates []commandTarget
		want       string
	}{
		{
			Order{Do: "remove", Server: "192.168.0.1"}, threeServices,
			"192.168.0.1 matches several servers: 192.168.0.1:80 (a) in app, 192.168.0.1:80 (a) in web, " +
				"192.168.0.1:81 (c) in api; name one by its address and port or with --service, or add --all",
		},
		{
			Order{Do: "drain", Server: "x"}, threeServices,
			`unknown server "x"; known servers: ` +
				"192.168.0.1:80 (a), 192.168.0.1:81 (c), 192.168.0.2:80 (b), 192.168.0.9:80",
		},
		{
			Order{Do: "drain", Server: "a", Service: "0.1:80"}, threeServices,
			`server a is not in service "0.1:80"; it is in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app)`,
		},
		{
			Order{Do: "resume", Server: "a"}, threeServices,
			"server a is neither drained nor in maintenance in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app); " +
				"it is down, up",
		},
		{
			Order{Do: "drain", Server: "192.168.0.9:80"}, threeServices,
			"server 192.168.0.9:80 is in tcp 10.0.0.1:80 (web) only because the policy function returned it; " +
				"declare it with real_server, or change the function",
		},
		{Order{Do: "drain", Server: "shop-1"}, hosts, `unknown server "shop-1"; use the full name: shop-1.example.net, shop-1.example.org`},
		{Order{Do: "drain", Server: "shop-17"}, hosts, ""},
		{Order{Server: "x"}, nil, `unknown server "x": no policy declares any servers`},
	}
	for _, tt := range tests {
		_, err := tt.order.resolve(tt.candidates)

		if got := errorText(err); got != tt.want {
			t.Errorf("%+v: got the error %q, want %q", tt.order, got, tt.want)
		}
	}
}

// An admin state is the record of a drain or of maintenance.
func TestACommandBecomesAMarkOfTheOperator(t *testing.T) {
	now := time.Unix(1000, 0)
	tests := []struct {
		order Order
		want  model.AdminState
	}{
		{Order{Do: "drain", Why: "disks\nand more"}, model.AdminState{Kind: model.AdminDrain, Why: "disks"}},
		{
			Order{Do: "maintenance", Deadline: "60s"},
			model.AdminState{Kind: model.AdminMaintenance, Until: now.Add(time.Minute)},
		},
		{Order{Do: "drain", Deadline: "0s"}, model.AdminState{Kind: model.AdminDrain, Until: now}},
	}
	for _, tt := range tests {
		want := tt.want
		want.Owner = model.OwnerOperator

		if err := tt.order.validate(); err != nil {
			t.Errorf("%+v: got the error %v, want none", tt.order, err)
		}
		if got := tt.order.adminState(now); got != want {
			t.Errorf("%+v: got %+v, want %+v", tt.order, got, want)
		}
	}
}

func TestOnlyMalformedCommandsAreRejected(t *testing.T) {
	tests := []struct {
		order Order
		want  string
	}{
		{Order{Do: "resume"}, ""},
		{Order{Do: "resume", Why: "done"}, ""},
		{Order{Do: "force"}, `for: want a duration of up to 24h, such as "1h"`},
		{Order{Do: "force", For: "25h"}, `for: want a duration of up to 24h, such as "1h"`},
		{Order{Do: "force", For: "1h", Owner: "deploy"}, "only drain, maintenance and resume take an owner"},
		{Order{Do: "resume", Deadline: "1s"}, "only drain, maintenance and close take a deadline"},
		{Order{Do: "weight"}, "want a weight from 0 to 2147483647"},
		{Order{Do: "drain", Deadline: "5"}, `deadline "5": want a duration such as "90s" or "5m"`},
		{Order{Do: "drain", Deadline: "-5s"}, `deadline "-5s": want a duration such as "90s" or "5m"`},
		{Order{Do: "close", Service: "web", For: "1h", Deadline: "0s", Keep: "0"}, ""},
		{Order{Do: "close"}, `want the name, the address or the VIP of a virtual server in "service", and no "server"`},
		{Order{Do: "close", Service: "web", Server: "web1"}, `want the name, the address or the VIP of a virtual server in "service", and no "server"`},
		{Order{Do: "close", Service: "web", Servers: &[]string{"web1"}}, "only drain, maintenance, force and resume take servers or tags"},
		{Order{Do: "close", Service: "web", Owner: "deploy"}, "only drain, maintenance and resume take an owner"},
		{Order{Do: "reopen", Service: "web", Keep: "0"}, `only drain, maintenance and close take "keep"`},
		{Order{Do: "stop"}, `"stop": want drain, maintenance, resume, weight, force, add, remove, close or reopen`},
		{Order{}, `"": want drain, maintenance, resume, weight, force, add, remove, close or reopen`},
	}
	for _, tt := range tests {
		if got := errorText(tt.order.validate()); got != tt.want {
			t.Errorf("%+v: got the error %q, want %q", tt.order, got, tt.want)
		}
	}
}
