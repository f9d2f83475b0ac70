//go:build kernel

package e2e

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/status"
)

// This file counts the connections that each server gets under wrr, and compares them with the share that its weight
// promises. The promise comes from what the agents have reported, and not from the IPVS table, so any delay in LuaVS
// counts against it. The director, its clients and its servers are all on the loopback device.

// A weightStory says how the weights of a virtual server behave. Its servers are numbered from 0.
type weightStory struct {
	name string

	// weights are the configured weights, which the servers take in turn. The default is 100.
	weights []int

	// report returns the percentage that the agent of a server reports, or reportsDown. The time is negative before the
	// counting starts. Without this function there are no agents.
	report      func(server int, elapsed time.Duration, random *rand.Rand) int
	reportEvery time.Duration

	// canary is the percentage for the last server. With 0 there is no canary.
	canary float64

	// slowStart also shortens the counting to that time.
	slowStart time.Duration
}

const (
	reportsDown = 0

	countWarmUp = 10 * time.Second // long enough for the daemon to see the rate of connections
	countPeriod = time.Minute

	firstAgentPort = 9700

	// Each client has its own address in this network, because IPVS may not schedule a connection from a known port.
	clientNetwork = "172.16.0.1/16"
)

var (
	agentStory       = weightStory{name: "agent", report: between(80, 90), reportEvery: 5 * time.Second}
	canaryAgentStory = weightStory{name: "canary-agent", canary: 5, report: between(80, 90), reportEvery: 5 * time.Second}
	unevenStory      = weightStory{name: "canary-100-99", canary: 5, weights: []int{100, 99}}
	slowStartStory   = weightStory{name: "slow-start", slowStart: 30 * time.Second, report: firstReturns, reportEvery: 2 * time.Second}
)

func between(low, high int) func(int, time.Duration, *rand.Rand) int {
	return func(_ int, _ time.Duration, random *rand.Rand) int { return low + random.IntN(high-low+1) }
}

// firstReturns keeps the first server down until the counting starts.
func firstReturns(server int, elapsed time.Duration, _ *rand.Rand) int {
	if server == 0 && elapsed < 0 {
		return reportsDown
	}
	return 100
}

func (s weightStory) weightOf(server int) int {
	if len(s.weights) == 0 {
		return 100
	}
	return s.weights[server%len(s.weights)]
}

// A weightSite is a virtual server that plays a story, together with its clients and agents.
type weightSite struct {
	story weightStory
	rate  int // new connections a second
	vip   string

	// mu guards the fields below it.
	mu        sync.Mutex
	countFrom time.Time // zero until the clients start
	servers   []countedServer
}

type countedServer struct {
	random     *rand.Rand
	percent    int       // its last report
	returnedAt time.Time // zero unless it has been down

	got      int
	promised float64
}

func newWeightSite(story weightStory, rate, servers int) *weightSite {
	site := &weightSite{story: story, rate: rate}
	for i := range servers {
		site.servers = append(site.servers, countedServer{random: rand.New(rand.NewPCG(1, uint64(i))), percent: 100})
	}
	return site
}

// countShares plays sites side by side in one daemon. The program is a luavs binary, or "" for the one under test.
func countShares(t *testing.T, program string, sites ...*weightSite) {
	l := &lab{t: t, dir: t.TempDir()}
	l.loadIPVS()
	t.Cleanup(l.clearIPVS)
	for _, network := range []string{"10.0.0.1/24", "192.168.0.1/24", clientNetwork} {
		l.ip("", "addr add %s dev lo", network)
		t.Cleanup(func() { l.ip("", "addr del %s dev lo", network) })
	}

	respondOnPort(t, 8080, func(server int) string { return fmt.Sprint(server) })
	var policy strings.Builder
	for i, site := range sites {
		site.vip = fmt.Sprintf("10.0.0.%d:80", i+1)
		policy.WriteString(site.declaration(firstAgentPort + i))
		respondOnPort(t, firstAgentPort+i, site.report)
	}

	socket := filepath.Join(l.dir, "luavs.sock")
	args := []string{"run", "--listen", socket, "--state", "none", l.policy("sites.lua", policy.String())}
	cmd := luavs(args...)
	if program != "" {
		cmd = exec.Command(program, args...)
	}
	d := l.watch(cmd, socket)
	eventually(t, "each server has been checked", func() bool {
		return !slices.ContainsFunc(d.services(), func(vs status.ServiceStatus) bool { return !vs.Settled })
	})

	var clients sync.WaitGroup
	for _, site := range sites {
		clients.Go(func() { site.sendClients(t) })
	}
	clients.Wait()
}

// respondOnPort sends a line to each client of a port. The address that the client has reached tells the servers apart.
func respondOnPort(t *testing.T, port int, line func(server int) string) {
	at, err := net.Listen("tcp4", fmt.Sprint(":", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { at.Close() })
	go func() {
		for {
			c, err := at.Accept()
			if err != nil {
				return
			}
			octets := netip.MustParseAddrPort(c.LocalAddr().String()).Addr().As4()
			fmt.Fprintln(c, line(int(octets[3])-1))
			c.Close()
		}
	}()
}

func (s *weightSite) declaration(agentPort int) string {
	fields := []string{`scheduler = "wrr"`}
	if s.story.report != nil {
		const agent = `check = check.agent { port = %d, every = "%v", timeout = "5s", rise = 1, fall = 1 }`
		fields = append(fields, fmt.Sprintf(agent, agentPort, s.story.reportEvery))
	}
	if s.story.canary > 0 {
		fields = append(fields, fmt.Sprintf(`policy = policy.canary { share = "%g%%" }`, s.story.canary))
	}
	if s.story.slowStart > 0 {
		fields = append(fields, fmt.Sprintf(`slow_start = "%v"`, s.story.slowStart))
	}
	for i := range s.servers {
		const server = `real_server "192.168.0.%d:8080" { weight = %d, tags = { canary = %t } }`
		fields = append(fields, fmt.Sprintf(server, i+1, s.story.weightOf(i), i == len(s.servers)-1))
	}
	return fmt.Sprintf("virtual_server %q {\n  %s,\n}\n", s.vip, strings.Join(fields, ",\n  "))
}

// report returns the next line of a server's agent.
func (s *weightSite) report(server int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	elapsed := -countWarmUp
	if !s.countFrom.IsZero() {
		elapsed = time.Since(s.countFrom)
	}

	srv := &s.servers[server]
	wasDown := srv.percent == reportsDown
	srv.percent = s.story.report(server, elapsed, srv.random)
	if srv.percent == reportsDown {
		return "down"
	}
	if wasDown {
		srv.returnedAt = time.Now()
	}
	return fmt.Sprintf("up %d%%", srv.percent)
}

// sendClients connects at even intervals, and counts the connections after the warm-up.
func (s *weightSite) sendClients(t *testing.T) {
	countFrom := time.Now().Add(countWarmUp)
	s.mu.Lock()
	s.countFrom = countFrom
	s.mu.Unlock()

	client := netip.MustParsePrefix(clientNetwork).Addr()
	period := cmp.Or(s.story.slowStart, countPeriod)
	for at := -countWarmUp; at < period; at += time.Second / time.Duration(s.rate) {
		time.Sleep(time.Until(countFrom.Add(at)))
		client = client.Next()
		server, err := serverReached(client, s.vip)
		if err != nil {
			t.Errorf("a client of %s has failed: %v", s.vip, err)
			return
		}
		if at >= 0 {
			s.count(server)
		}
	}
}

func serverReached(client netip.Addr, vip string) (server int, err error) {
	dialer := net.Dialer{Timeout: clientTimeout, LocalAddr: &net.TCPAddr{IP: client.AsSlice()}}
	c, err := dialer.Dial("tcp", vip)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(clientTimeout))
	line, err := io.ReadAll(c)
	if err != nil {
		return 0, err
	}
	_, err = fmt.Sscan(string(line), &server)
	return server, err
}

// count records a connection, and promises each server its share of it.
func (s *weightSite) count(server int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.servers[server].got++

	weighted := s.servers
	rest := 1.0
	if s.story.canary > 0 {
		last := len(s.servers) - 1
		s.servers[last].promised += s.story.canary / 100
		weighted = s.servers[:last]
		rest -= s.story.canary / 100
	}
	weights := make([]float64, len(weighted))
	total := 0.0
	for i := range weighted {
		weights[i] = s.weightNow(i)
		total += weights[i]
	}
	for i := range weighted {
		weighted[i].promised += rest * weights[i] / total
	}
}

// weightNow returns the weight that the story asks for. The caller holds the lock.
func (s *weightSite) weightNow(server int) float64 {
	srv := s.servers[server]
	weight := float64(s.story.weightOf(server)*srv.percent) / 100
	if warm := time.Since(srv.returnedAt); warm < s.story.slowStart {
		weight *= warm.Seconds() / s.story.slowStart.Seconds()
	}
	return weight
}

// worst returns the server that is furthest off its share.
func (s *weightSite) worst() countedServer {
	return slices.MaxFunc(s.counts(), func(a, b countedServer) int { return cmp.Compare(a.deviation(), b.deviation()) })
}

func (s *weightSite) counts() []countedServer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.servers)
}

// deviation returns by how many percent a server is off its share. One connection is allowed for rounding, and a very
// small promise is raised, because otherwise a single connection would decide the result.
func (s countedServer) deviation() float64 {
	const smallestPromise = 4
	difference := max(0, math.Abs(float64(s.got)-s.promised)-1)
	return 100 * difference / max(s.promised, smallestPromise)
}

func (s countedServer) String() string { return fmt.Sprintf("%d/%.0f", s.got, s.promised) }
