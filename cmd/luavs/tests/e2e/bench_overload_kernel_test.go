//go:build kernel && soak

package e2e

import (
	"flag"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"
)

var (
	overloadRows = flag.String("overload.rows", "", "a regular expression that selects situations of TestKernelOverload")
	overloadRuns = flag.Int("overload.runs", 5, "how often TestKernelOverload plays each situation")
)

// The position of a situation is part of its seeds, so new ones belong at the end.
var overloadSituations = slices.Concat(incidentsOnPerfectSites, situationsWithAPast(), lastResorts)

var incidentsOnPerfectSites = []overloadSituation{
	{name: "one-killed", demand: 0.5, fault: serverKilled, struck: 1},
	{name: "one-frozen", demand: 0.5, fault: serverFrozen, struck: 1},
	{name: "one-crawls", demand: 0.5, fault: serverCrawling, struck: 1},
	{name: "most-frozen", demand: 0.15, fault: serverFrozen, struck: 3},
	{name: "most-broken", demand: 0.15, fault: serverBroken, struck: 3},
	{name: "all-slow", demand: 0.5, fault: serverSlow, struck: 4},
	{name: "surge", demand: 1.15},
	{name: "killed-at-peak", demand: 0.85, fault: serverKilled, struck: 1},
	{name: "health-broken", demand: 0.5, fault: serverHealthBroken, struck: 4},

	// In these, failing open could do harm, or fail to help.
	{name: "kept-connections", demand: 0.5, fault: serverBroken, struck: 1, pooled: true},
	{name: "two-servers", demand: 1.15, twoServers: true},
	{name: "wrr", demand: 0.85, fault: serverKilled, struck: 1, roundRobin: true},
	{name: "listen-queue", demand: 1.15, kernelQueue: true},
	{name: "cold-return", demand: 0.85, fault: serverKilled, struck: 4, coldReturn: true},
}

// earlierFaults is what was wrong before, with one of four servers.
var earlierFaults = []serverFault{serverBroken, serverKilled, serverFrozen, serverCrawling}

// laterIncidents is what happens now, to the other three.
var laterIncidents = []overloadSituation{
	{name: "all-slow", demand: 0.5, fault: serverSlow, struck: 3},
	{name: "surge", demand: 1.15},
	{name: "listen-queue", demand: 1.15, kernelQueue: true},
	{name: "killed-wrr", demand: 0.75, fault: serverKilled, struck: 1, roundRobin: true},
	{name: "health-broken", demand: 0.5, fault: serverHealthBroken, struck: 3},
	{name: "most-broken", demand: 0.2, fault: serverBroken, struck: 2},
}

// situationsWithAPast crosses each earlier fault with each later incident.
func situationsWithAPast() (all []overloadSituation) {
	const intactShare = 0.75
	for _, earlier := range earlierFaults {
		for _, incident := range laterIncidents {
			incident.name = string(earlier) + "-then-" + incident.name
			incident.earlier = earlier
			incident.demand *= intactShare
			all = append(all, incident)
		}
	}
	return all
}

// In lastResorts, only a server that has long failed its checks is left to serve the clients.
var lastResorts = []overloadSituation{
	{name: "last-killed", demand: 0.3, earlier: serverHealthBroken, fault: serverKilled, struck: 1, twoServers: true},
}

// TestKernelOverload is the measurement of `make bench-overload`. It prints the percentage of requests that are served,
// for each situation and load balancer.
func TestKernelOverload(t *testing.T) {
	rows := selectOverloadRows(t)
	newLab(t).join("web4")
	heading := []any{"Percent served: median (range)"}
	table := make([][]any, len(rows))
	for i, row := range rows {
		table[i] = []any{overloadSituations[row].name}
	}
	for _, column := range overloadColumns {
		t.Run(column.name, func(t *testing.T) {
			cells := measureOverloadColumn(t, column.start, rows)
			heading = append(heading, column.name)
			for i, cell := range cells {
				table[i] = append(table[i], cell)
			}
		})
	}
	if len(heading) == 1 {
		t.Fatal("no load balancer was measured; overloadColumns has their names")
	}
	for _, cells := range slices.Insert(table, 0, heading) {
		printRow(cells...)
	}
}

// selectOverloadRows returns the positions of the situations that the flags ask for.
func selectOverloadRows(t *testing.T) (rows []int) {
	selected, err := regexp.Compile(*overloadRows)
	if err != nil {
		t.Fatalf("-overload.rows: %v", err)
	}
	for row, situation := range overloadSituations {
		if selected.MatchString(situation.name) {
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 || *overloadRuns < 1 {
		t.Fatalf("nothing to measure: %d runs of the %d situations that match %q", *overloadRuns, len(rows), selected)
	}
	return rows
}

// measureOverloadColumn returns a cell for each row. It ends the test if a run is invalid.
func measureOverloadColumn(t *testing.T, start overloadBalancer, rows []int) (cells []string) {
	served := make([][]float64, len(rows))
	for run := range *overloadRuns {
		valid := t.Run(fmt.Sprint("run-", run), func(t *testing.T) {
			for i, percent := range playOverload(t, start, rows, run) {
				served[i] = append(served[i], percent)
			}
		})
		if !valid {
			t.FailNow()
		}
	}
	for _, percents := range served {
		cells = append(cells, medianAndRange(percents))
	}
	return cells
}

// playOverload returns the percentage served for each row. All situations run at the same time behind one load balancer,
// so that they share the CPU time of its start and of its idle work.
func playOverload(t *testing.T, start overloadBalancer, rows []int, run int) []float64 {
	const (
		seedsPerRun  = 100
		settlingTime = 5 * checkInterval
		maxBusyShare = 0.6 // Beyond this, waiting for the CPU could distort the results.
	)
	l := &lab{t: t, dir: t.TempDir()}
	t.Cleanup(l.clearIPVS)
	var sites []*overloadSite
	for _, row := range rows {
		sites = append(sites, l.overloadSite(overloadSituations[row], uint64(run*seedsPerRun+row)))
	}
	start(l, sites)
	time.Sleep(settlingTime)

	meter := startCPUMeter()
	served := make([]float64, len(sites))
	var playing sync.WaitGroup
	for i, site := range sites {
		playing.Go(func() {
			t.Run(site.name, func(t *testing.T) { served[i] = site.play(t) })
		})
	}
	playing.Wait()
	busyShare := meter.cores() / float64(runtime.NumCPU())
	t.Logf("the CPU was %.0f%% busy", 100*busyShare)
	if busyShare > maxBusyShare {
		t.Error("the machine is too slow for so many situations; select fewer with ROWS")
	}
	return served
}
