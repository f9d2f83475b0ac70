package engine

import (
	"errors"
	"fmt"
	"strings"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
)

// commands are the commands of stories. SERVICE and SERVER are numbers: 1 is tcp 10.0.0.1:80 or
// 192.168.0.1:80. TEXT is part of a text; without it there must be no text. Numbers of runs, changes
// and log lines count since the last such command.
var commands = map[string]func(s *story, args []string) error{
	// policies and time
	"load":   (*story).load,   // load FILE... [ERROR]: loads configs together, under their names up to the dot
	"unload": (*story).unload, // unload NAME
	"wait":   (*story).wait,   // wait DURATION
	"stall":  (*story).stall,  // stall DURATION: the process did not run for so long until now

	// the kernel
	"kernel":  (*story).table,   // kernel [FILE]: the table is as in the file, or empty
	"steps":   (*story).steps,   // steps N: changes requested from the kernel
	"order":   (*story).order,   // order SERVICE [SERVER...]: the order in which its destinations were added
	"ipvsadm": (*story).ipvsadm, // ipvsadm ARGS: another program changes the table
	// break reads|writes|additions [SERVICE]: the kernel rejects that; additions are new servers and other weights
	"break":       (*story).breakKernel,
	"repair":      (*story).repair,      // repair: it rejects nothing any more
	"connections": (*story).connections, // connections SERVICE SERVER|page ACTIVE INACTIVE
	"sysctl":      (*story).sysctl,      // sysctl NAME VALUE
	"page-ports":  (*story).pagePorts,   // page-ports taken|free: another program has the ports of sorry pages

	// servers, policy functions and sources
	// result SERVER pass|fail|degraded|unknown|panic|hang|silent [REASON], or set|add|scale N: a pass with advice;
	// silent is a pass without a reply
	"result": (*story).result,
	// decide up|sorry S|only S|quorum N|slow DURATION|error TEXT|panic TEXT|hang|twice
	"decide": (*story).decide,
	// list SOURCE [slow DURATION] [SERVER=WEIGHT...], or error TEXT|panic TEXT|hang, or late TEXT: an error after the
	// timeout
	"list": (*story).list,
	// files-changed SOURCE [N PAUSE]: files that the source reads have changed, N times
	"files-changed": (*story).filesChanged,
	"runs":          (*story).checkRuns,  // runs SERVER MIN MAX: runs of its checks
	"source-runs":   (*story).sourceRuns, // source-runs SOURCE MIN MAX
	"path":          (*story).path,       // path SERVER MARK: the last check used this firewall mark; 0: none

	// what the policy's code and reports do; with "! ERROR" that fails
	"weight": (*story).weight, // weight SERVER N
	// mark SERVICE SERVER drain|maintenance [DEADLINE [WHY]], or "resume"; "-" is no deadline
	"mark":   (*story).mark,
	"add":    (*story).add,    // add SERVER WEIGHT [at-once]
	"remove": (*story).remove, // remove SERVER
	"report": (*story).report, // report SERVER[,SERVICE[,CHECK]] OUTCOME[,WEIGHT] [TEXT]

	// what the status, the observer and the log say
	"state":   (*story).state,   // state SERVICE SERVER STATE [TEXT]: the reason has the text
	"weights": (*story).weights, // weights SERVICE SERVER CONFIGURED EFFECTIVE
	"origin":  (*story).origin,  // origin SERVICE SERVER declared|added|SOURCE|none
	// recorded SERVER REASON: the event history has such an entry
	"recorded": (*story).recorded,
	"members":  (*story).members, // members SERVICE [SERVER=WEIGHT...]: in rotation
	"kept":     (*story).kept,    // kept SERVICE [SERVER...]: in rotation only until a new server is up
	// drains SERVICE [SERVER ACTIVE DURATION|never]...: with the time until the deadline
	"drains": (*story).drains,
	"hint":   (*story).hint,   // hint SERVICE [TEXT]: of each draining server
	"quorum": (*story).quorum, // quorum SERVICE [lost|gained]
	// source SERVICE SOURCE SERVERS [TEXT]: how many it lists, and its problem
	"source":         (*story).source,
	"problem":        (*story).problem,       // problem SERVICE [TEXT]
	"policy-problem": (*story).policyProblem, // policy-problem [TEXT]
	"events":         (*story).observed,      // events [FILE]: events since the last such command; without a file, any
	"logged":         (*story).logged,        // logged N TEXT: lines of the log with the text

	// restarts
	// restart [lost|killed|back DURATION]: without saved state, or with what was on disk, or with a clock that was set
	// back; load policies again
	"restart": (*story).restart,
	"hold":    (*story).hold,    // hold: services that are not declared any more stay in the kernel until release
	"release": (*story).release, // release
	"saved":   (*story).isSaved, // saved [SERVICE...]: there is saved state of these services only
	"owned":   (*story).owned,   // owned SERVICE yes|no
}

func (s *story) load(args []string) error {
	var configs []model.Config
	for len(args) > 0 {
		text, ok := s.files[args[0]]
		if !ok {
			break
		}
		name, _, _ := strings.Cut(args[0], ".")
		c := s.config(name, text)
		c.Handle = &model.Handle{}
		configs, args = append(configs, c), args[1:]
	}
	if len(configs) == 0 {
		return errors.New("no such file")
	}
	err := s.engine.Load(s.ctx, configs...)
	if len(args) > 0 {
		return wantError(err, strings.Join(args, " "))
	}
	s.handle = configs[len(configs)-1].Handle
	return err
}

// wantError returns an error unless err has a text.
func wantError(err error, text string) error {
	if err == nil || !strings.Contains(err.Error(), text) {
		return fmt.Errorf("got %v, want an error with %q", err, text)
	}
	return nil
}

// wantText returns an error unless a text has some words; without words it must be empty.
func wantText(got string, words []string) error {
	want := strings.Join(words, " ")
	if (want == "") != (got == "") || !strings.Contains(got, want) {
		return fmt.Errorf("got %q", got)
	}
	return nil
}

func (s *story) unload(args []string) error { return s.engine.Unload(s.ctx, args[0]) }

func (s *story) wait(args []string) error {
	d, err := time.ParseDuration(args[0])
	time.Sleep(d)
	synctest.Wait()
	return err
}

func (s *story) stall(args []string) error {
	d, err := time.ParseDuration(args[0])
	s.engine.stalls.Simulate(d, 0)
	return err
}

func (s *story) observed(args []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	got := ""
	for _, e := range s.events {
		got += e + "\n"
	}
	s.events = nil
	if len(args) == 0 {
		return nil
	}
	if diff := cmp.Diff(s.files[args[0]], got); diff != "" {
		return fmt.Errorf("the events differ (-want +got):\n%s", diff)
	}
	return nil
}

func (s *story) logged(args []string) error {
	n := strings.Count(s.log.Take(), strings.Join(args[1:], " "))
	if fmt.Sprint(n) != args[0] {
		return fmt.Errorf("got %d", n)
	}
	return nil
}
