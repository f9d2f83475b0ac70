package engine

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/sorrypage"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// config reads a config. Its lines are those of configLines, and some for the whole policy:
//
//	service N SCHEDULER [decider]   tcp 10.0.0.N:80; with a policy function that the command decide sets
//	isolation HOSTS SERVICES HOLD
//	probes N                        how many checks run at once
//	job INTERVAL DURATION           each run is an event, and takes so long
func (s *story) config(name, text string) model.Config {
	c := model.Config{Name: name, Observer: s}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		switch kind, args := words[0], words[1:]; kind {
		case "service":
			svc := model.Service{
				Name: "s" + args[0],
				Spec: ipvs.Service{ServiceKey: tabletest.VIP(s.number(args[0])), Scheduler: args[1]},
			}
			if len(args) > 2 {
				svc.Decider = s
			}
			c.Services = append(c.Services, svc)
		case "isolation":
			c.Isolation = model.Isolation{
				Hosts:    s.number(args[0]),
				Services: s.number(args[1]),
				Hold:     s.duration(args[2]),
			}
		case "probes":
			c.ProbesAtOnce = s.number(args[0])
		case "job":
			c.Jobs = append(c.Jobs, s.job(name, s.duration(args[0]), s.duration(args[1])))
		default:
			if configLines[kind] == nil || len(c.Services) == 0 {
				s.t.Fatalf("config: %q", line)
			}
			configLines[kind](s, &c.Services[len(c.Services)-1], args)
		}
	}
	for _, svc := range c.Services {
		s.keys[strings.TrimPrefix(svc.Name, "s")] = svc.Spec.ServiceKey
	}
	return c
}

// configLines are the lines that belong to the service above them.
var configLines = map[string]func(s *story, svc *model.Service, args []string){
	"server": (*story).addServer, // server N WEIGHT [SETTING VALUE]...: 192.168.0.N:80, see addServer
	"joins":  (*story).setJoin,   // joins [SETTING VALUE]...: of servers that are added or listed
	// source NAME [every 10s keep 0s allow-empty yes at-once yes as ID by-place yes]
	"source":     (*story).addSource,
	"max-change": (*story).setLimit,    // max-change 2|30% DURATION
	"drain":      (*story).setDrain,    // drain DURATION: of the service and the servers above
	"protocol":   (*story).setProtocol, // protocol udp|sctp [one-packet]
	"sorry-page": func(_ *story, svc *model.Service, _ []string) { svc.SorryPage = &sorrypage.Page{} },
	"early":      func(_ *story, svc *model.Service, _ []string) { svc.DecidesEarly = true },
	"adds": func(_ *story, svc *model.Service, args []string) {
		svc.Adds = append(svc.Adds, tabletest.Dest(args[0]))
	},
	"existing":    func(_ *story, svc *model.Service, args []string) { svc.RefuseExisting = args[0] == "refuse" },
	"persistence": func(_ *story, svc *model.Service, _ []string) { svc.Spec.Persistence = 300 * time.Second },
}

func (s *story) number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *story) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

func (s *story) addServer(svc *model.Service, args []string) {
	svc.Servers = append(svc.Servers, s.server(args))
}

func (s *story) setJoin(svc *model.Service, args []string) {
	svc.Join = func(m model.Member) (model.Server, error) {
		srv := s.server(append([]string{tabletest.ServerName(m.Addr), strconv.Itoa(m.Weight)}, args...))
		srv.Drain = svc.Drain
		return srv, srv.Destination.Validate(svc.Spec)
	}
}

// settings reads pairs of a name and a value, with defaults.
func settings(args []string, defaults map[string]string) map[string]string {
	for i := 0; i+1 < len(args); i += 2 {
		defaults[args[i]] = args[i+1]
	}
	return defaults
}

// server reads the number, the weight and the settings of a server. Without settings it has no check.
// Those besides the defaults below are initial, hold, shared yes, degraded PERCENT, via service, and
// ttl and name for a passive check.
func (s *story) server(args []string) model.Server {
	srv := model.Server{Name: args[0], Destination: tabletest.Dest(args[0] + "=" + args[1])}
	if len(args) == 2 {
		return srv
	}
	set := settings(args[2:], map[string]string{
		"every":   "2s",
		"timeout": "1s",
		"rise":    "2",
		"fall":    "3",
		"fast":    "0s",
		"slow":    "0s",
		"jitter":  "0s",
		"ramp":    "0s",
		"max":     "5m",
		"forget":  "1m",
		"id":      "tcp",
	})
	if set["hold"] != "" {
		srv.HoldDown = health.HoldDown{
			Base:   s.duration(set["hold"]),
			Max:    s.duration(set["max"]),
			Forget: s.duration(set["forget"]),
		}
	}
	srv.SlowStart = s.duration(set["ramp"])
	check := model.Check{
		ID: set["id"], Probe: s, Shared: set["shared"] == "yes", ViaService: set["via"] == "service",
		Schedule: model.Every(s.duration(set["every"])), Timeout: s.duration(set["timeout"]),
		Fast: s.duration(set["fast"]), Slow: s.duration(set["slow"]), Jitter: s.duration(set["jitter"]),
		Initial: map[string]health.Initial{
			"up":         health.InitialUp,
			"fully-up":   health.InitialFullyUp,
			"fully-down": health.InitialFullyDown,
		}[set["initial"]],
		Limits: health.Limits{Rise: s.number(set["rise"]), Fall: s.number(set["fall"])},
	}
	if set["degraded"] != "" {
		check.Degraded = checks.Advice{Kind: checks.ScaleWeight, Value: s.number(set["degraded"])}
	}
	if set["ttl"] != "" {
		ttl := checks.TTL{Name: set["name"], Limit: s.duration(set["ttl"])}
		check = model.Check{
			ID:       ttl.String(),
			Probe:    ttl,
			Limits:   health.Limits{Rise: 1, Fall: 1},
			Schedule: model.Every(ttl.Limit),
		}
	}
	srv.Checks = []model.Check{check}
	return srv
}

func (s *story) setLimit(svc *model.Service, args []string) {
	svc.MaxChange = plan.MaxChange{Within: s.duration(args[1])}
	if percent, ok := strings.CutSuffix(args[0], "%"); ok {
		svc.MaxChange.Percent = float64(s.number(percent))
	} else {
		svc.MaxChange.Servers = s.number(args[0])
	}
}

func (s *story) setDrain(svc *model.Service, args []string) {
	svc.Drain = s.duration(args[0])
	for i := range svc.Servers {
		svc.Servers[i].Drain = svc.Drain
	}
}

func (s *story) setProtocol(svc *model.Service, args []string) {
	protocol, known := map[string]ipvs.Protocol{"udp": ipvs.UDP, "sctp": ipvs.SCTP}[args[0]]
	if !known {
		s.t.Fatal(fmt.Errorf("config: protocol %s", args[0]))
	}
	svc.Spec.Protocol, svc.Spec.OnePacket = protocol, len(args) > 1
}
