package control

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/config"
)

// scenarioCommands are the commands of the scripts that TestScenarios runs. The comment of each method gives its
// syntax, in which SERVICE and SERVER are numbers: service 1 is tcp 10.0.0.1:80, and server 1 is 192.168.0.1:80. A
// command returns an error if it fails, or if what it expects is not the case.
var scenarioCommands = map[string]func(s *scenario, args []string) error{
	// These commands control policies and time, and compare what has happened.
	"load":   (*scenario).load,
	"unload": (*scenario).unload,
	"wait":   (*scenario).wait,
	"stall":  (*scenario).stall,
	"events": (*scenario).expectEvents,
	"logged": (*scenario).expectLogged,

	"never-raised": (*scenario).expectNoEvent,

	// These commands concern the kernel.
	"kernel":      (*scenario).expectTable,
	"steps":       (*scenario).expectChanges,
	"order":       (*scenario).expectOrder,
	"ipvsadm":     (*scenario).ipvsadm,
	"break":       (*scenario).breakKernel,
	"repair":      (*scenario).repairKernel,
	"connections": (*scenario).setConnections,
	"rate":        (*scenario).setRate,
	"sysctl":      (*scenario).setSysctl,
	"page-ports":  (*scenario).setPagePorts,

	// These commands concern the simulated servers, policy functions and sources.
	"result":        (*scenario).setResult,
	"runs":          (*scenario).expectCheckRuns,
	"path":          (*scenario).expectPathAdminState,
	"decide":        (*scenario).setDecideRule,
	"list":          (*scenario).setListing,
	"source-runs":   (*scenario).expectSourceRuns,
	"files-changed": (*scenario).changeSourceFiles,

	// These commands change servers at run time.
	"weight": (*scenario).setWeight,
	"mark":   (*scenario).mark,
	"add":    (*scenario).addServer,
	"remove": (*scenario).removeServer,
	"luavs":  (*scenario).operate,
	"report": (*scenario).report,

	// These commands compare the status and the event history.
	"state":          (*scenario).expectState,
	"weights":        (*scenario).expectWeights,
	"origin":         (*scenario).expectOrigin,
	"recorded":       (*scenario).expectRecorded,
	"members":        (*scenario).expectMembers,
	"removed":        (*scenario).expectRemoved,
	"kept":           (*scenario).expectStandIns,
	"drains":         (*scenario).expectDrains,
	"drain-reason":   (*scenario).expectDrainReason,
	"hint":           (*scenario).expectHint,
	"quorum":         (*scenario).expectQuorum,
	"source":         (*scenario).expectSource,
	"problem":        (*scenario).expectProblem,
	"open":           (*scenario).expectOpen,
	"affected":       (*scenario).expectAffected,
	"policy-problem": (*scenario).expectPolicyProblem,

	// These commands concern restarts and the ownership of services.
	"restart": (*scenario).restart,
	"hold":    (*scenario).hold,
	"release": (*scenario).release,
	"saved":   (*scenario).expectSaved,
	"owned":   (*scenario).expectOwned,
}

// load implements "load FILE... [ERROR]", which loads configs together. A policy is named after its file, up to the
// first dot, so that several files can be versions of one policy. Any further words are part of the expected error.
func (s *scenario) load(args []string) error {
	var configs []config.Config
	for _, file := range args {
		text, isFile := s.files[file]
		if !isFile {
			break
		}
		name, _, _ := strings.Cut(file, ".")
		configs = append(configs, s.parseConfig(name, text))
	}
	if len(configs) == 0 {
		return errors.New("no such file")
	}

	err := s.engine.Load(s.t.Context(), configs...)

	if errorWords := args[len(configs):]; len(errorWords) > 0 {
		return wantError(err, errorWords)
	}
	s.handle = configs[len(configs)-1].Handle
	return err
}

// unload implements "unload POLICY".
func (s *scenario) unload(args []string) error { return s.engine.Unload(s.t.Context(), args[0]) }

// wait implements "wait DURATION".
func (s *scenario) wait(args []string) error {
	advance(s.duration(args[0]))
	return nil
}

// stall implements "stall DURATION", which tells the engine that the process has just not run for that long.
func (s *scenario) stall(args []string) error {
	s.engine.stalls.Simulate(s.duration(args[0]), 0)
	return nil
}

// expectNoEvent implements "never-raised KIND", which is like the command events, but only rules out one kind.
func (s *scenario) expectNoEvent(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	events := s.events
	s.events = nil
	isRuledOut := func(line string) bool { return strings.HasPrefix(line, args[0]) }
	if slices.ContainsFunc(events, isRuledOut) {
		return fmt.Errorf("got the events %q", events)
	}
	return nil
}

// expectEvents implements "events [FILE]", which compares the events since its last use with a file. Without a file,
// it only discards them.
func (s *scenario) expectEvents(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var got strings.Builder
	for _, line := range s.events {
		fmt.Fprintln(&got, line)
	}
	s.events = nil

	if len(args) == 0 {
		return nil
	}
	if diff := cmp.Diff(s.files[args[0]], got.String()); diff != "" {
		return fmt.Errorf("the events differ (-want +got):\n%s", diff)
	}
	return nil
}

// expectLogged implements "logged N TEXT", which expects the text N times in what was logged since its last use.
func (s *scenario) expectLogged(args []string) error {
	got := strings.Count(s.log.Take(), strings.Join(args[1:], " "))
	return wantNumber(got, args[0])
}

// number parses an argument, and ends the test if it is invalid.
func (s *scenario) number(text string) int {
	n, err := strconv.Atoi(text)
	must(s.t, err)
	return n
}

// duration parses an argument, and ends the test if it is invalid.
func (s *scenario) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	must(s.t, err)
	return d
}

// optionalArg returns the argument at an index, or "" if there are not that many.
func optionalArg(args []string, i int) string {
	if i >= len(args) {
		return ""
	}
	return args[i]
}

// wantError returns an error unless the message of err contains the words.
func wantError(err error, words []string) error {
	want := strings.Join(words, " ")
	if err == nil || !strings.Contains(err.Error(), want) {
		return fmt.Errorf("got %v, want an error with %q", err, want)
	}
	return nil
}

// wantText returns an error unless got contains the words. If there are none, got must be empty.
func wantText(got string, words []string) error {
	want := strings.Join(words, " ")
	if want == "" && got != "" {
		return fmt.Errorf("got %q, want no text", got)
	}
	if !strings.Contains(got, want) {
		return fmt.Errorf("got %q, want it to contain %q", got, want)
	}
	return nil
}

// wantWords returns an error unless two lists of words are equal.
func wantWords(got, want []string) error {
	if !slices.Equal(got, want) {
		return fmt.Errorf("got %v, want %v", got, want)
	}
	return nil
}

// wantNumber returns an error unless want is the decimal form of got.
func wantNumber(got int, want string) error {
	if strconv.Itoa(got) != want {
		return fmt.Errorf("got %d, want %s", got, want)
	}
	return nil
}

// wantBetween returns an error unless got is at least low and at most high.
func wantBetween(got, low, high int) error {
	if got < low || got > high {
		return fmt.Errorf("got %d, want from %d to %d", got, low, high)
	}
	return nil
}
