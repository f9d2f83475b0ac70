package policy_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	goruntime "runtime"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// A longPolicyShape describes a generated policy with thousands of real servers.
type longPolicyShape struct {
	name              string
	services          int
	serversPerService int

	// generate returns the content of policy.lua and of the files that it reads, by file name.
	generate func(t testing.TB, services, serversPerService int) map[string]string
}

var longPolicyShapes = []longPolicyShape{
	{name: "Text4x1000", services: 4, serversPerService: 1000, generate: generateStatements},
	{name: "Text1500x5", services: 1500, serversPerService: 5, generate: generateTables},
	{name: "List2000x5", services: 2000, serversPerService: 5, generate: generateCSV},
}

// valuesPerOctet is how many values the generators put into one octet of an address before they carry to the next.
const valuesPerOctet = 250

// twoOctets spreads a number over two octets of an IPv4 address, such as "1.3" for 253.
func twoOctets(n int) string {
	return fmt.Sprintf("%d.%d", n/valuesPerOctet, n%valuesPerOctet)
}

// generateStatements returns a policy with a Lua statement for each server, and one check that all servers share.
func generateStatements(_ testing.TB, services, serversPerService int) map[string]string {
	var b strings.Builder
	fmt.Fprintln(&b, `local check = check.tcp { every = "1s", timeout = "1s" }`)
	for service := range services {
		fmt.Fprintln(&b, `do local list = { check = check, name = "farm" }`)
		for server := range serversPerService {
			subnet := twoOctets(service + server/valuesPerOctet)
			host := server%valuesPerOctet + 1
			fmt.Fprintf(&b, "list[#list + 1] = real_server \"127.%s.%d:18080\" {}\n", subnet, host)
		}
		fmt.Fprintf(&b, "virtual_server \"10.%s.1:80\" (list) end\n", twoOctets(service))
	}
	return map[string]string{"policy.lua": b.String()}
}

// generateTables returns a policy with a table for each virtual server, as people write policies by hand.
func generateTables(_ testing.TB, services, serversPerService int) map[string]string {
	var b strings.Builder
	for service := range services {
		subnet := twoOctets(service)
		fmt.Fprintf(&b, "virtual_server \"10.%s.1:80\" {\n", subnet)
		fmt.Fprintln(&b, `  scheduler = "wrr",`)
		fmt.Fprintln(&b, `  check = check.tcp { every = "1s", timeout = "1s" },`)
		for host := 1; host <= serversPerService; host++ {
			fmt.Fprintf(&b, "  real_server \"127.%s.%d:18080\" { weight = %d },\n", subnet, host, host)
		}
		fmt.Fprintln(&b, "}")
	}
	return map[string]string{"policy.lua": b.String()}
}

// generateCSV returns a short policy, and the CSV file from which that policy reads its servers.
func generateCSV(t testing.TB, services, serversPerService int) map[string]string {
	policy, err := os.ReadFile("testdata/long/policy.lua")
	if err != nil {
		t.Fatal(err)
	}

	var b strings.Builder
	fmt.Fprintln(&b, "vip,addr,weight")
	for service := range services {
		octets := twoOctets(service)
		for server := range serversPerService {
			fmt.Fprintf(&b, "10.%s.1:80,192.168.%s:%d,1\n", octets, octets, 8000+server)
		}
	}
	return map[string]string{"farm.csv": b.String(), "policy.lua": string(policy)}
}

// A longPolicy is a generated policy on disk, which can be loaded repeatedly.
type longPolicy struct {
	path    string
	text    string
	servers int
}

// write generates the policy in a temporary directory.
func (s longPolicyShape) write(t testing.TB) longPolicy {
	t.Helper()
	dir := t.TempDir()
	files := s.generate(t, s.services, s.serversPerService)
	for name, text := range files {
		policytest.WriteFile(t, filepath.Join(dir, name), text)
	}
	return longPolicy{
		path:    filepath.Join(dir, "policy.lua"),
		text:    files["policy.lua"],
		servers: s.services * s.serversPerService,
	}
}

func (p longPolicy) load(t testing.TB) *policy.Policy {
	t.Helper()
	policy, err := policy.Load(t.Context(), p.path, []byte(p.text), policy.Options{Log: policytest.DiscardLog})
	if err != nil {
		t.Fatal(err)
	}
	return policy
}

// retainedPerServer loads the policy, and measures the bytes of heap that it retains for each server. The second
// result excludes the virtual servers that were built for the engine.
func (p longPolicy) retainedPerServer(t testing.TB) (total, withoutServices float64) {
	t.Helper()
	baseline := liveHeapBytes()
	policy := p.load(t)
	defer policy.Close(context.Background())

	total = float64(liveHeapBytes()-baseline) / float64(p.servers)
	policy.DropServices()
	withoutServices = float64(liveHeapBytes()-baseline) / float64(p.servers)
	return total, withoutServices
}

// liveHeapBytes returns the size of the reachable heap.
func liveHeapBytes() int64 {
	// One collection is not enough, because pools and objects with cleanups release their memory in a later one.
	for range 3 {
		goruntime.GC()
	}
	var stats goruntime.MemStats
	goruntime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// BenchmarkLoadLong measures the time from the text of a long policy to a policy that is ready to be activated. It
// also reports the CPU time including garbage collection, and both results of retainedPerServer.
func BenchmarkLoadLong(b *testing.B) {
	for _, shape := range longPolicyShapes {
		b.Run(shape.name, func(b *testing.B) {
			long := shape.write(b)
			b.ReportAllocs()

			cpuBefore := processTime(b)
			for b.Loop() {
				long.load(b).Close(context.Background())
			}
			cpu := processTime(b) - cpuBefore
			b.ReportMetric(float64(cpu.Milliseconds())/float64(b.N), "cpu-ms/op")

			total, withoutServices := long.retainedPerServer(b)
			b.ReportMetric(total, "heap-B/server")
			b.ReportMetric(withoutServices, "lua-B/server")
		})
	}
}

func TestALoadedPolicyRetainsNeitherItsSourceNorUnusedLuaValues(t *testing.T) {
	servertest.Slow(t)
	// This is less than the size of one Lua table, so the test fails if a table is retained for each server.
	const maxBytesPerServer = 60

	for _, shape := range longPolicyShapes {
		t.Run(shape.name, func(t *testing.T) {
			// The first load fills process-wide caches, which must not be counted. A small policy suffices for that.
			small := shape
			small.services = 1
			small.write(t).retainedPerServer(t)
			long := shape.write(t)

			_, got := long.retainedPerServer(t)

			if got > maxBytesPerServer {
				t.Errorf("got %.0f bytes for each server, want at most %d", got, maxBytesPerServer)
			}
		})
	}
}
