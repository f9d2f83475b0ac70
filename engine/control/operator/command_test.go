package operator

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
)

// targetsOf returns the servers from which a command can select. Each line has the key and the name of a
// service, and the name, address and state of a server. An underscore in the key stands for a space. The server "-" is
// not declared, but in rotation because the policy function has returned its address.
func targetsOf(lines ...string) (all []Target) {
	states := map[string]model.State{"up": model.StateUp, "draining": model.StateDraining, "down": model.StateDown}
	for _, line := range lines {
		words := strings.Fields(line)
		target := Target{State: states[words[4]], Undeclared: words[2] == "-"}
		target.Subject = history.Subject{
			Service: strings.ReplaceAll(words[0], "_", " "),
			Name:    words[1],
			Server:  strings.Trim(words[2], "-"),
			Addr:    words[3],
		}
		if target.State == model.StateDraining {
			target.AdminState = model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator}
		}
		all = append(all, target)
	}
	return all
}

var threeServices = targetsOf(
	"tcp_10.0.0.1:80 web a 192.168.0.1:80 up",
	"tcp_10.0.0.1:80 web b 192.168.0.2:80 draining",
	"tcp_10.0.0.1:80 web - 192.168.0.9:80 up",
	"tcp_10.0.0.2:80 app a 192.168.0.1:80 down",
	"tcp_10.0.0.3:81 api c 192.168.0.1:81 draining",
)

func TestACommandSelectsServersByAddressNameAndService(t *testing.T) {
	const allPorts = "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81"
	tests := []struct {
		command request.Command
		want    string
	}{
		{request.Command{Do: "drain", Server: "192.168.0.1:80"}, "web 192.168.0.1:80, app 192.168.0.1:80"},
		{request.Command{Do: "drain", Server: "192.168.0.1"}, allPorts},
		{request.Command{Do: "maintenance", Server: "192.168.0.1"}, allPorts},
		{request.Command{Do: "weight", Server: "192.168.0.1", All: true}, allPorts},
		{request.Command{Do: "drain", Server: "192.168.0.1", All: true}, allPorts},
		{request.Command{Do: "drain", Server: "192.168.0.1", Service: "api"}, "api 192.168.0.1:81"},
		{request.Command{Do: "drain", Server: "b"}, "web 192.168.0.2:80"},
		{request.Command{Do: "drain", Server: "a", Service: "app"}, "app 192.168.0.1:80"},
		{request.Command{Do: "drain", Server: "a", Service: "10.0.0.2:80"}, "app 192.168.0.1:80"},
		{request.Command{Do: "drain", Server: "a", Service: "tcp 10.0.0.2:80"}, "app 192.168.0.1:80"},
		{request.Command{Do: "resume", Server: "192.168.0.1"}, "api 192.168.0.1:81"},
	}
	for _, tt := range tests {
		targets, err := Command{tt.command.From("")}.resolve(threeServices)
		if err != nil {
			t.Errorf("%+v: %v", tt.command, err)
			continue
		}

		var selected []string
		for _, target := range targets {
			selected = append(selected, target.Name+" "+target.Addr)
		}
		if got := strings.Join(selected, ", "); got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.command, got, tt.want)
		}
	}
}

func TestADrainSelectsAllAddressesWithItsName(t *testing.T) {
	candidates := targetsOf(
		"tcp_10.0.0.1:80 web a 192.168.0.1:80 up",
		"tcp_10.0.0.1:443 tls a 192.168.0.1:443 up",
	)

	targets, err := Command{request.Command{Do: "drain", Server: "a"}.From("")}.resolve(candidates)

	if len(targets) != 2 {
		t.Errorf("got %d servers and the error %v, want 2 servers", len(targets), err)
	}
}

func TestACommandSaysWhyItSelectsNoServer(t *testing.T) {
	hosts := targetsOf(
		"tcp_10.0.0.1:80 web shop-1.example.net 192.168.0.1:80 up",
		"tcp_10.0.0.1:80 web shop-17.example.net 192.168.0.17:80 up",
		"tcp_10.0.0.1:80 web shop-1.example.org 192.168.1.1:80 up",
		"tcp_10.0.0.1:80 web shop-17.dr.example.net 192.168.1.17:80 up",
	)
	tests := []struct {
		command    request.Command
		candidates []Target
		want       string
	}{
		{
			request.Command{Do: "remove", Server: "192.168.0.1"}, threeServices,
			"192.168.0.1 matches several servers: 192.168.0.1:80 (a) in app, 192.168.0.1:80 (a) in web, " +
				"192.168.0.1:81 (c) in api; name one by its address and port or with --service, or add --all",
		},
		{
			request.Command{Do: "drain", Server: "x"}, threeServices,
			`unknown server "x"; known servers: ` +
				"192.168.0.1:80 (a), 192.168.0.1:81 (c), 192.168.0.2:80 (b), 192.168.0.9:80",
		},
		{
			request.Command{Do: "drain", Server: "a", Service: "0.1:80"}, threeServices,
			`server a is not in service "0.1:80"; it is in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app)`,
		},
		{
			request.Command{Do: "resume", Server: "a"}, threeServices,
			"server a is neither drained nor in maintenance in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app); " +
				"it is down, up",
		},
		{
			request.Command{Do: "drain", Server: "192.168.0.9:80"}, threeServices,
			"server 192.168.0.9:80 is in tcp 10.0.0.1:80 (web) only because the policy function returned it; " +
				"declare it with real_server, or change the function",
		},
		{request.Command{Do: "drain", Server: "shop-1"}, hosts, `unknown server "shop-1"; use the full name: shop-1.example.net, shop-1.example.org`},
		{request.Command{Do: "drain", Server: "shop-17"}, hosts, ""},
		{request.Command{Server: "x"}, nil, `unknown server "x": no policy declares any servers`},
	}
	for _, tt := range tests {
		_, err := Command{tt.command.From("")}.resolve(tt.candidates)

		var got string
		if err != nil {
			got = err.Error()
		}
		if got != tt.want {
			t.Errorf("%+v: got the error %q, want %q", tt.command, got, tt.want)
		}
	}
}

// An admin state is the record of a drain or of maintenance.
func TestACommandBecomesAMarkOfTheOperator(t *testing.T) {
	now := time.Unix(1000, 0)
	tests := []struct {
		command request.Command
		want    model.AdminState
	}{
		{request.Command{Do: "drain", Why: "disks\nand more"}, model.AdminState{Kind: model.AdminDrain, Why: "disks"}},
		{
			request.Command{Do: "maintenance", Deadline: "60s"},
			model.AdminState{Kind: model.AdminMaintenance, Until: now.Add(time.Minute)},
		},
		{request.Command{Do: "drain", Deadline: "0s"}, model.AdminState{Kind: model.AdminDrain, Until: now}},
	}
	for _, tt := range tests {
		want := tt.want
		want.Owner = model.OwnerOperator

		if err := tt.command.Validate(); err != nil {
			t.Errorf("%+v: got the error %v, want none", tt.command, err)
		}
		if got := (Command{tt.command.From("")}).AdminState(now); got != want {
			t.Errorf("%+v: got %+v, want %+v", tt.command, got, want)
		}
	}
}
