package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// parseConfig parses a config file of a scenario (see TestScenarios). These lines apply to the whole policy, and all
// others to the service above them; see parseServiceLine.
//
//	service N SCHEDULER [decider]   declares service N, optionally with a policy function; see the command decide.
//	isolation HOSTS SERVICES HOLD   says when the director assumes that it has lost its network, and for how long.
//	probes N                        limits how many checks run concurrently.
//	job INTERVAL DURATION           declares a job that takes so long. The command events shows its runs.
func (s *scenario) parseConfig(name, text string) config.Config {
	config := config.Config{Name: name, Handle: &model.Handle{}, Observer: s}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		keyword, args := words[0], words[1:]
		switch keyword {
		case "service":
			config.Services = append(config.Services, s.parseService(args))
		case "isolation":
			config.Isolation = model.Isolation{
				Hosts:    s.number(args[0]),
				Services: s.number(args[1]),
				Hold:     s.duration(args[2]),
			}
		case "probes":
			config.ProbesAtOnce = s.number(args[0])
		case "job":
			config.Jobs = append(config.Jobs, s.newJob(name, s.duration(args[0]), s.duration(args[1])))
		default:
			if len(config.Services) == 0 {
				s.t.Fatalf("config: %q needs a service above it", line)
			}
			s.parseServiceLine(&config.Services[len(config.Services)-1], keyword, args)
		}
	}

	for _, svc := range config.Services {
		s.keys[strings.TrimPrefix(svc.Name, "s")] = svc.Spec.ServiceKey
	}
	return config
}

// parseService parses "N SCHEDULER [decider]". The service is named "sN".
func (s *scenario) parseService(args []string) model.Service {
	svc := model.Service{
		Name: "s" + args[0],
		Spec: ipvs.Service{ServiceKey: ipvstest.VIP(s.number(args[0])), Scheduler: args[1]},
	}
	if optionalArg(args, 2) == "decider" {
		svc.Decider = s
	}
	return svc
}

// parseServiceLine applies one of these lines to a service:
//
//	server N WEIGHT [NAME VALUE]...   declares a server; see parseServer.
//	joins [NAME VALUE]...             gives these settings to servers that are added or discovered later.
//	source NAME [NAME VALUE]...       declares a service discovery source; see parseSource.
//	max-change N|N% DURATION          limits how many servers may leave the rotation within that time.
//	drain DURATION                    sets the drain time of the service, and of the servers above this line.
//	protocol udp|sctp [one-packet]    replaces TCP.
//	persistence                       makes the service persistent.
//	sorry-page                        serves a page while no server is left.
//	fail-open                         keeps servers that fail with a late or wrong response.
//	selects-one                       declares that the policy function selects at most one server.
//	early                             lets the policy function run before all checks have results.
//	adds SERVER=WEIGHT                names a further server that the policy function may select.
//	existing refuse                   leaves the service alone if the kernel has it already.
func (s *scenario) parseServiceLine(svc *model.Service, keyword string, args []string) {
	switch keyword {
	case "server":
		d := ipvstest.Dest(args[0] + "=" + args[1])
		svc.Servers = append(svc.Servers, s.parseServer(d, args[2:]))
	case "joins":
		svc.Join = func(m model.DynamicServer) (model.Server, error) {
			srv := s.parseServer(ipvs.Destination{Addr: m.Addr, Weight: m.Weight}, args)
			srv.Drain = svc.Drain
			return srv, srv.Destination.Validate(svc.Spec)
		}
	case "source":
		svc.Sources = append(svc.Sources, s.parseSource(args))
	case "max-change":
		svc.MaxChange = s.parseMaxChange(args)
	case "drain":
		svc.Drain = s.duration(args[0])
		for i := range svc.Servers {
			svc.Servers[i].Drain = svc.Drain
		}
	case "protocol":
		svc.Spec.Protocol = s.parseProtocol(args[0])
		svc.Spec.OnePacket = optionalArg(args, 1) == "one-packet"
	case "persistence":
		svc.Spec.Persistence = 300 * time.Second
	case "sorry-page":
		svc.SorryPage = &sorrypage.Page{}
	case "fail-open":
		svc.FailOpen = model.FailOpenAll
	case "selects-one":
		svc.DeciderTraits.SelectsOne = true
	case "early":
		svc.DecidesEarly = true
	case "adds":
		svc.SorryServers = append(svc.SorryServers, ipvstest.Dest(args[0]))
	case "existing":
		svc.RefuseExisting = args[0] == "refuse"
	default:
		s.t.Fatalf("config: unknown keyword %q", keyword)
	}
}

// parseSettings returns the defaults, overridden by pairs of a name and a value.
func parseSettings(pairs []string, defaults map[string]string) map[string]string {
	settings := maps.Clone(defaults)
	for pair := range slices.Chunk(pairs, 2) {
		settings[pair[0]] = pair[1]
	}
	return settings
}

// serverDefaults has all settings of a server in a config. An empty value turns a feature off.
var serverDefaults = map[string]string{
	// These are the identity, the intervals and the limits of the check; see [model.Check].
	"id": "tcp", "every": "2s", "fast": "0s", "slow": "0s", "jitter": "0s", "timeout": "1s", "rise": "2", "fall": "3",

	// "initial up|fully-up|fully-down" is the state before the first result, and "degraded PERCENT" scales the weight
	// after a degraded one. "shared yes" lets services share the check, and "via service" sends it through IPVS.
	"initial": "", "degraded": "", "shared": "", "via": "",

	// "ttl DURATION" replaces the check with a passive one, which may have a name; see the command report.
	// "and-ttl DURATION" adds one instead, which starts as up.
	"ttl": "", "name": "", "and-ttl": "",

	// "web yes" makes the check an HTTP check on the clients' port.
	"web": "",

	// These are the base, the maximum and the memory of a [model.HoldDown], and the duration of the slow start.
	"hold": "", "max": "5m", "forget": "1m", "ramp": "0s",
}

// parseServer returns a server that is named after its number. It has no check unless it has at least one setting.
func (s *scenario) parseServer(d ipvs.Destination, pairs []string) model.Server {
	srv := model.Server{Name: ipvstest.ServerName(d.Addr), Destination: d}
	if len(pairs) == 0 {
		return srv
	}

	settings := parseSettings(pairs, serverDefaults)
	srv.Checks = []model.Check{s.parseCheck(settings)}
	if settings["and-ttl"] != "" {
		passive := s.parseCheck(map[string]string{"ttl": settings["and-ttl"]})
		passive.Initial = model.InitialUp
		srv.Checks = append(srv.Checks, passive)
	}
	srv.SlowStart = s.duration(settings["ramp"])
	if settings["hold"] != "" {
		srv.HoldDown = model.HoldDown{
			Base:   s.duration(settings["hold"]),
			Max:    s.duration(settings["max"]),
			Forget: s.duration(settings["forget"]),
		}
	}
	return srv
}

func (s *scenario) parseCheck(settings map[string]string) model.Check {
	if settings["ttl"] != "" {
		ttl := checks.TTL{Name: settings["name"], Limit: s.duration(settings["ttl"])}
		return model.Check{
			ID:       ttl.String(),
			Probe:    ttl,
			Schedule: schedule.Every(ttl.Limit),
			Limits:   model.HealthLimits{Rise: 1, Fall: 1},
		}
	}

	initialStates := map[string]model.Initial{
		"up":         model.InitialUp,
		"fully-up":   model.InitialFullyUp,
		"fully-down": model.InitialFullyDown,
	}
	decl := model.Check{
		ID:         settings["id"],
		Probe:      s,
		Shared:     settings["shared"] == "yes",
		ViaService: settings["via"] == "service",
		Schedule:   schedule.Every(s.duration(settings["every"])),
		Fast:       s.duration(settings["fast"]),
		Slow:       s.duration(settings["slow"]),
		Jitter:     s.duration(settings["jitter"]),
		Timeout:    s.duration(settings["timeout"]),
		Initial:    initialStates[settings["initial"]],
		Limits:     model.HealthLimits{Rise: s.number(settings["rise"]), Fall: s.number(settings["fall"])},
	}
	decl.IsHealthPage = settings["web"] == "yes"
	decl.OnDemand = decl.IsHealthPage
	if settings["degraded"] != "" {
		decl.Degraded = check.Advice{Kind: check.ScaleWeight, Value: s.number(settings["degraded"])}
	}
	return decl
}

func (s *scenario) parseMaxChange(args []string) plan.MaxChange {
	within := s.duration(args[1])
	if percent, ok := strings.CutSuffix(args[0], "%"); ok {
		return plan.MaxChange{Percent: float64(s.number(percent)), Within: within}
	}
	return plan.MaxChange{Servers: s.number(args[0]), Within: within}
}

func (s *scenario) parseProtocol(name string) ipvs.Protocol {
	protocols := map[string]ipvs.Protocol{"udp": ipvs.UDP, "sctp": ipvs.SCTP}
	protocol, ok := protocols[name]
	if !ok {
		s.t.Fatalf("config: unknown protocol %q", name)
	}
	return protocol
}
