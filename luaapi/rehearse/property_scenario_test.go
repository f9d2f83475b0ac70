//go:build !race || extended

package rehearse

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine"
	"luavs/ipvs"
)

// A scenario is a random sequence of disturbances of one policy.
type scenario struct {
	*daemon
	subject
	random       *rand.Rand
	serviceCount int
	fallible     []netip.AddrPort // all real servers
	declared     []netip.AddrPort // servers that an operator may drain
	drained      map[netip.AddrPort]bool
}

// listable are the servers that sources may list.
var listable = []string{"192.168.0.21:80", "192.168.0.22:80", "192.168.0.23:80"}

func newScenario(sub subject, seed uint64, root string) *scenario {
	random := rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(sub.name)))))
	return &scenario{daemon: newDaemon(root), subject: sub, random: random, drained: map[netip.AddrPort]bool{}}
}

func pick[T any](s *scenario, choices ...T) T { return choices[s.random.IntN(len(choices))] }

// start runs the policy undisturbed until just after 03:00, when nightly jobs begin, and finds its servers.
func (s *scenario) start() error {
	const undisturbed = 30 * time.Second
	s.begin(time.Date(2026, time.January, 5, 3, 0, 10, 0, time.UTC).Add(-undisturbed))
	s.lenient = true
	s.texts[s.path] = []byte(s.text)
	s.setList(listable, nil)
	s.setDependencies(check.Answers)
	if err := s.load(s.path); err != nil {
		return err
	}
	for name, value := range s.needs {
		if err := s.simulateValue(s.path, name, []byte(value)); err != nil {
			return err
		}
	}
	pass(undisturbed)

	for _, service := range s.services() {
		for _, server := range service.Servers {
			addr := netip.MustParseAddrPort(server.Addr)
			s.fallible = append(s.fallible, addr)
			if server.Origin == "" {
				s.declared = append(s.declared, addr)
			}
		}
	}
	table, err := s.clientTable()
	if err != nil || len(table) == 0 {
		return errors.Join(err, errors.New("the policy creates no service"))
	}
	s.serviceCount = len(table)
	if len(s.fallible) == 0 { // the policy edits the table itself
		for _, d := range table[0].Destinations {
			s.fallible = append(s.fallible, d.Addr)
		}
	}
	return nil
}

// clientTable returns the kernel's table without the private services of data-path checks.
func (s *scenario) clientTable() (ipvs.Table, error) {
	table, err := s.kernel.Table()
	return slices.DeleteFunc(table, func(e ipvs.Entry) bool { return e.FWMark >= engine.PathMarks.First }), err
}

// disturb takes one random step, and then waits for a random time.
func (s *scenario) disturb() error {
	step := pick(s, s.toggleHealth, s.toggleHealth, s.toggleDrain, s.toggleDrain, s.reload, s.restartDaemon, s.changeDependencies, s.changeList)
	err := step()
	pass(pick(s, 0, 300*time.Millisecond, 3*time.Second, 15*time.Second))
	return err
}

func (s *scenario) isDead(addr netip.AddrPort) bool {
	return slices.Contains(s.fallible, addr) && s.at(addr).Reach != check.Answers
}

func (s *scenario) toggleHealth() error {
	server := pick(s, s.fallible...)
	if s.isDead(server) {
		s.add("test: %v recovers", server)
		s.behave(server, behaviour{})
		return nil
	}
	s.add("test: %v fails", server)
	s.behave(server, behaviour{Reply: check.Reply{Reach: pick(s, check.Refuses, check.Dead)}})
	return nil
}

func (s *scenario) toggleDrain() error {
	if len(s.declared) == 0 {
		return nil
	}
	addr := pick(s, s.declared...)
	if s.drained[addr] {
		return s.order(engine.DoResume, addr)
	}
	return s.order(pick(s, engine.DoDrain, engine.DoMaintenance), addr)
}

func (s *scenario) order(verb string, addr netip.AddrPort) error {
	s.add("test: luavs %s %v", verb, addr)
	s.drained[addr] = verb != engine.DoResume
	_, err := s.engine.Order(s.ctx, engine.Order{Do: verb, Server: addr.String(), By: "operator"})
	return err
}

// restoreServers ends all failures and drains of servers. Dependencies stay as they are.
func (s *scenario) restoreServers() (err error) {
	s.add("test: all servers recover")
	s.locked(func() { clear(s.servers) })
	for _, addr := range s.declared {
		if s.drained[addr] {
			err = errors.Join(err, s.order(engine.DoResume, addr))
		}
	}
	return err
}

func (s *scenario) reload() error {
	s.add("test: LuaVS reloads")
	return s.load(s.path)
}

func (s *scenario) restartDaemon() error {
	reboot := pick(s, false, false, true)
	s.add("test: LuaVS restarts (with an empty table: %v)", reboot)
	s.stop()
	if reboot {
		s.kernel.Flush() // memory does not fail
	}
	pass(pick(s, 0, 20*time.Second))
	return s.load(s.path)
}

func (s *scenario) changeDependencies() error {
	how := pick(s, "respond", "refuse", "hang")
	s.add("test: dependencies %s", how)
	s.setDependencies(map[string]check.Reach{"respond": check.Answers, "refuse": check.Refuses, "hang": check.Hangs}[how])
	return nil
}

// setDependencies sets how programs, webhooks and Prometheus respond, which makes callbacks fail or hang.
func (s *scenario) setDependencies(reach check.Reach) {
	const programTime = 20 * time.Second // long enough to be interrupted
	body := fmt.Sprintf(`{"data": {"resultType": "vector", "result": [{"metric": {"instance": "192.168.0.1:9100"}, "value": [0, %q]}]}}`, pick(s, "0", "0.9", "NaN"))
	answer := func(name, url string, reply check.Reply) *rule {
		return &rule{call{name: name, fields: map[string]string{"url": url}}, func(context.Context, call) check.Reply { return reply }}
	}
	rules := []*rule{
		answer("exec.run", "", check.Reply{Reach: reach, After: programTime}),
		answer("http.post", "", check.Reply{Reach: reach}),
		answer("http.get", "/api/v1/query", check.Reply{Reach: reach, Body: &body}),
	}
	s.locked(func() { s.rules = rules })
}

func (s *scenario) changeList() error {
	if len(s.sources) == 0 {
		return s.changeDependencies()
	}
	listed := slices.DeleteFunc(slices.Clone(listable), func(string) bool { return pick(s, true, false) })
	s.setList(listed, pick(s, nil, nil, errors.New("the source is down")))
	return nil
}

func (s *scenario) setList(servers []string, failure error) {
	s.add("test: sources list %v (error: %v)", servers, failure)
	l := list{err: failure}
	for _, addr := range servers {
		l.members = append(l.members, engine.Member{Addr: netip.MustParseAddrPort(addr), Weight: 1})
	}
	s.locked(func() { s.lists = []list{l} })
}
