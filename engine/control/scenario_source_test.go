package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

// This file simulates the service discovery sources of scenarios (see TestScenarios).

// sourceState is the state of a simulated registry, which outlives the configs that query it.
type sourceState struct {
	// response holds the arguments of the last command list.
	response string

	// runs counts the queries since the last command source-runs.
	runs int
}

// sourceNamed returns the state of a source, which it creates on first use. The caller holds the lock.
func (s *scenario) sourceNamed(name string) *sourceState {
	if s.sources[name] == nil {
		s.sources[name] = &sourceState{}
	}
	return s.sources[name]
}

// parseSource parses the name of a source in a config, and these optional settings; see [model.Discovery]:
//
//	every DURATION    is the interval between queries.
//	keep DURATION     is how long a list stays valid, like the TTL of a DNS record.
//	as ID             identifies the source across reloads, instead of its name.
//	by-place yes      says that the ID is only the position of the source in the policy.
//	allow-empty yes   accepts a list without servers.
//	at-once yes       puts listed servers in rotation before their first check.
func (s *scenario) parseSource(args []string) model.Discovery {
	name := args[0]
	settings := parseSettings(args[1:], map[string]string{"every": "10s", "keep": "0s", "as": name})
	return model.Discovery{
		ID:         settings["as"],
		Source:     scenarioSource{scenario: s, name: name, validFor: s.duration(settings["keep"])},
		Every:      s.duration(settings["every"]),
		Timeout:    5 * time.Second,
		ByPlace:    settings["by-place"] == "yes",
		AllowEmpty: settings["allow-empty"] == "yes",
		AtOnce:     settings["at-once"] == "yes",
	}
}

// A scenarioSource is a [model.Source] that responds as the command list says.
type scenarioSource struct {
	scenario *scenario
	name     string
	validFor time.Duration
}

func (src scenarioSource) List(ctx context.Context) (model.Listing, error) {
	s := src.scenario
	s.mu.Lock()
	state := s.sourceNamed(src.name)
	state.runs++
	response := state.response
	s.mu.Unlock()

	if rest, isSlow := strings.CutPrefix(response, "slow "); isSlow {
		var delay string
		delay, response, _ = strings.Cut(rest, " ")
		time.Sleep(s.duration(delay))
	}

	kind, text, _ := strings.Cut(response, " ")
	switch kind {
	case "error":
		return model.Listing{}, errors.New(text)
	case "panic":
		panic(text)
	case "hang":
		<-ctx.Done()
		return model.Listing{}, ctx.Err()
	case "late":
		<-ctx.Done()
		return model.Listing{}, fmt.Errorf("%s; %w", text, model.ErrShort)
	}

	listing := model.Listing{TTL: src.validFor}
	servers, areFailing := strings.CutPrefix(response, "failing ")
	servers, areInMaintenance := strings.CutPrefix(servers, "maintenance ")
	for _, d := range ipvstest.Members(servers) {
		m := model.DynamicServer{Addr: d.Addr, Weight: d.Weight}
		if areInMaintenance {
			m.AdminState = model.AdminMaintenance
		}
		if areFailing {
			m.AdminState, m.Failing = model.AdminDrain, true
		}
		listing.Members = append(listing.Members, m)
	}
	return listing, nil
}

// setListing implements "list SOURCE [slow DURATION] RESPONSE", which sets how the source responds from now on:
//
//	[SERVER=WEIGHT...]   lists these servers.
//	failing SERVER=...   lists them as failing the checks of the registry.
//	maintenance ...      lists them as in maintenance.
//	error|panic TEXT     fails in that way.
//	hang                 runs into the timeout.
//	late TEXT            runs into the timeout, and says that a longer one would have been enough.
func (s *scenario) setListing(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sourceNamed(args[0]).response = strings.Join(args[1:], " ")
	return nil
}

// expectSourceRuns implements "source-runs SOURCE MIN MAX", which counts the queries since its last use for the source.
func (s *scenario) expectSourceRuns(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.sourceNamed(args[0])
	runs := state.runs
	state.runs = 0
	return wantBetween(runs, s.number(args[1]), s.number(args[2]))
}

// changeSourceFiles implements "files-changed SOURCE [N INTERVAL]", which tells a source of service 1 that the files
// which it reads have changed, once or N times.
func (s *scenario) changeSourceFiles(args []string) error {
	times := 1
	var interval time.Duration
	if len(args) > 1 {
		times = s.number(args[1])
		interval = s.duration(args[2])
	}

	controller := *s.handle.To.Load()
	l := controller.(*policyAPI).l
	notifySource := func() error {
		for _, src := range l.services.declared[ipvstest.VIP(1)].listed.Sources() {
			if src.ID() == args[0] {
				src.FilesChanged()
			}
		}
		return nil
	}
	for range times {
		if err := l.doBeforeCycle(s.t.Context(), notifySource); err != nil {
			return err
		}
		time.Sleep(interval)
	}
	return nil
}
