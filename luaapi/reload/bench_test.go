//go:build !mutate

package reload

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"luavs/engine/control"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// longPolicy reads its servers from farm.csv.
const longPolicy = "../policy/testdata/long/policy.lua"

// longList returns a list of 2,000 services with 5 servers each. weight is that of the very first server.
func longList(weight int) string {
	var list strings.Builder
	list.WriteString("vip,addr,weight\n")
	for i := range 2000 {
		for n := range 5 {
			fmt.Fprintf(&list, "10.%d.%d.1:80,192.168.%d.%d:%d,%d\n", i/250, i%250, i/250, i%250, 8000+n, weight)
			weight = 1
		}
	}
	return list.String()
}

// BenchmarkReload changes one weight among 2,000 services and applies it to a kernel in memory.
func BenchmarkReload(b *testing.B) {
	text, err := os.ReadFile(longPolicy)
	must(b, err)
	f := newFolder(b, files{"web.lua": string(text), "farm.csv": longList(1)})
	set := benchSet(b, f.dir)

	for weight := 2; b.Loop(); weight++ {
		f.writeInPlace("farm.csv", longList(weight))
		reloadForBench(b, set, changedFiles)
	}
}

// BenchmarkReloadManyFiles reloads 500 files of one service each, as SIGHUP does.
func BenchmarkReloadManyFiles(b *testing.B) {
	f := newFolder(b, nil)
	for i := range 500 {
		text := fmt.Sprintf("virtual_server '10.0.%d.%d:80' { real_server '192.168.0.1:80' {} }\n", i/250, i%250)
		f.write(fmt.Sprintf("web%d.lua", i), text)
	}
	set := benchSet(b, f.dir)

	for b.Loop() {
		reloadForBench(b, set, allFiles)
	}
}

// benchSet starts a Set for the policies of a directory. It does not call Run, so only the benchmark reloads.
func benchSet(b *testing.B, dir string) *Set {
	kernel := ipvs.NewMemory()
	e := control.New(control.Options{Kernel: kernel, Log: discardLog})
	var running sync.WaitGroup
	running.Go(func() { e.Run(b.Context()) })
	set := New([]string{dir}, e, policy.Options{Kernel: kernel, Log: discardLog})
	must(b, set.Start(b.Context()))
	b.Cleanup(func() {
		running.Wait()
		set.closeAll()
	})
	return set
}

// reloadForBench reloads, and waits for slow files as [Set.Reload] does.
func reloadForBench(b *testing.B, set *Set, which scope) {
	b.Helper()
	err := set.reload(b.Context(), which)
	for awaitSlow(b.Context(), err) {
		err = set.reload(b.Context(), changedFiles)
	}
	must(b, err)
}
