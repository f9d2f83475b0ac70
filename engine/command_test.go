package engine

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
)

// commandTargetsOf reads lines "SERVICE NAME SERVER ADDR STATE"; a server "-" is a member that does not
// belong to the service.
func commandTargetsOf(lines ...string) (all []commandTarget) {
	states := map[string]health.State{"up": health.StateUp, "draining": health.StateDraining, "down": health.StateDown}
	for _, line := range lines {
		w := strings.Fields(line)
		s := commandTarget{serverRef: serverRef{Subject: journal.Subject{Service: strings.ReplaceAll(w[0], "_", " "), Name: w[1], Server: strings.Trim(w[2], "-"), Addr: w[3]}}, state: states[w[4]], undeclared: w[2] == "-"}
		if s.state == health.StateDraining {
			s.mark = model.Mark{Kind: model.MarkDrain, Owner: model.OwnerOperator}
		}
		all = append(all, s)
	}
	return all
}

func TestServersOfAnOrder(t *testing.T) {
	all := commandTargetsOf(
		"tcp_10.0.0.1:80 web a 192.168.0.1:80 up", "tcp_10.0.0.1:80 web b 192.168.0.2:80 draining", "tcp_10.0.0.1:80 web - 192.168.0.9:80 up",
		"tcp_10.0.0.2:80 app a 192.168.0.1:80 down", "tcp_10.0.0.3:81 api c 192.168.0.1:81 draining",
	)
	for _, c := range []struct {
		order Order
		want  string // services and addresses
		err   string
	}{
		{Order{Do: "drain", Server: "192.168.0.1:80"}, "web 192.168.0.1:80, app 192.168.0.1:80", ""},
		{Order{Do: "drain", Server: "192.168.0.1"}, "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81", ""},
		{Order{Do: "maintenance", Server: "192.168.0.1"}, "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81", ""},
		{Order{Do: "weight", Server: "192.168.0.1", All: true}, "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81", ""},
		{Order{Do: "remove", Server: "192.168.0.1"}, "", "192.168.0.1 matches several servers: 192.168.0.1:80 (a) in app, 192.168.0.1:80 (a) in web, " +
			"192.168.0.1:81 (c) in api; name one by its address and port or with --service, or add --all"},
		{Order{Do: "drain", Server: "192.168.0.1", Service: "api"}, "api 192.168.0.1:81", ""},
		{Order{Do: "drain", Server: "192.168.0.1", All: true}, "web 192.168.0.1:80, app 192.168.0.1:80, api 192.168.0.1:81", ""},
		{Order{Do: "drain", Server: "b"}, "web 192.168.0.2:80", ""},
		{Order{Do: "drain", Server: "a", Service: "app"}, "app 192.168.0.1:80", ""},
		{Order{Do: "drain", Server: "a", Service: "10.0.0.2:80"}, "app 192.168.0.1:80", ""},
		{Order{Do: "drain", Server: "a", Service: "tcp 10.0.0.2:80"}, "app 192.168.0.1:80", ""},
		{Order{Do: "resume", Server: "192.168.0.1"}, "api 192.168.0.1:81", ""},
		{Order{Do: "drain", Server: "x"}, "", `unknown server "x"; known servers: 192.168.0.1:80 (a), 192.168.0.1:81 (c), 192.168.0.2:80 (b), 192.168.0.9:80`},
		{Order{Do: "drain", Server: "a", Service: "0.1:80"}, "", `server a is not in service "0.1:80"; it is in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app)`},
		{Order{Do: "resume", Server: "a"}, "", `server a is neither drained nor in maintenance in tcp 10.0.0.1:80 (web), tcp 10.0.0.2:80 (app); it is down, up`},
		{Order{Do: "drain", Server: "192.168.0.9:80"}, "", `server 192.168.0.9:80 is in tcp 10.0.0.1:80 (web) only because the policy function returned it; declare it with real_server, or change the function`},
	} {
		meant, err := c.order.resolve(all)
		var got []string
		for _, s := range meant {
			got = append(got, s.Name+" "+s.Addr)
		}
		if diff := cmp.Diff(c.want, strings.Join(got, ", ")); diff != "" || (c.err == "") != (err == nil) || err != nil && err.Error() != c.err {
			t.Errorf("%+v: %v\n%s", c.order, err, diff)
		}
	}
	namesakes := commandTargetsOf("tcp_10.0.0.1:80 web a 192.168.0.1:80 up", "tcp_10.0.0.1:443 tls a 192.168.0.1:443 up")
	if meant, err := (Order{Do: "drain", Server: "a"}).resolve(namesakes); len(meant) != 2 {
		t.Errorf("one name for two addresses: %d servers, %v", len(meant), err)
	}
	hosts := commandTargetsOf("tcp_10.0.0.1:80 web shop-1.example.net 192.168.0.1:80 up", "tcp_10.0.0.1:80 web shop-17.example.net 192.168.0.17:80 up")
	if _, err := (Order{Do: "drain", Server: "shop-1"}).resolve(hosts); err == nil || err.Error() != `unknown server "shop-1"; use the full name: shop-1.example.net` {
		t.Errorf("a host name without its domain: %v", err)
	}
	if _, err := (Order{Server: "x"}).resolve(nil); err == nil || err.Error() != `unknown server "x": no policy declares any servers` {
		t.Errorf("without servers: %v", err)
	}
}

func TestMarkOfAnOrder(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct {
		order Order
		want  model.Mark
		err   string
	}{
		{Order{Do: "drain", Why: "disks\nand more"}, model.Mark{Kind: model.MarkDrain, Owner: model.OwnerOperator, Why: "disks"}, ""},
		{Order{Do: "maintenance", Deadline: "90s"}, model.Mark{Kind: model.MarkMaintenance, Owner: model.OwnerOperator, Until: now.Add(90 * time.Second)}, ""},
		{Order{Do: "drain", Deadline: "0s"}, model.Mark{Kind: model.MarkDrain, Owner: model.OwnerOperator, Until: now}, ""},
		{Order{Do: "resume"}, model.Mark{}, ""},
		{Order{Do: "resume", Why: "done"}, model.Mark{}, ""},
		{Order{Do: "resume", Deadline: "1s"}, model.Mark{}, "only drain and maintenance take a deadline"},
		{Order{Do: "weight"}, model.Mark{}, "want a weight from 0 to 2147483647"},
		{Order{Do: "drain", Deadline: "5"}, model.Mark{}, `deadline "5": want a duration such as "90s" or "5m"`},
		{Order{Do: "drain", Deadline: "-5s"}, model.Mark{}, `deadline "-5s": want a duration such as "90s" or "5m"`},
		{Order{Do: "stop"}, model.Mark{}, `"stop": want drain, maintenance, resume, weight, add or remove`},
		{Order{}, model.Mark{}, `"": want drain, maintenance, resume, weight, add or remove`},
	} {
		got, err := c.order.mark(now), c.order.validate()
		if (c.err == "") != (err == nil) || err != nil && err.Error() != c.err {
			t.Errorf("%+v: %v", c.order, err)
		}
		if err == nil && c.order.takesOut() && got != c.want {
			t.Errorf("%+v: got %+v", c.order, got)
		}
	}
}
