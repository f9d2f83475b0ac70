package control

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// This file has the commands of scenarios (see TestScenarios) that compare the engine's status. SERVICE and SERVER are
// numbers. An argument TEXT only has to be a part of the actual text; if it is omitted, that text must be empty.

// serviceStatus returns the status of the service with a number, and ends the test if there is none.
func (s *scenario) serviceStatus(number string) status.ServiceStatus {
	for _, policy := range mustStatus(s.t, s.engine).Policies {
		for _, svc := range policy.Services {
			if svc.Name == "s"+number {
				return svc
			}
		}
	}
	s.t.Fatalf("the status has no service %s", number)
	return status.ServiceStatus{}
}

// compareOutlines returns how the rows of a display change if it reads all plain services in outline.
func (s *scenario) compareOutlines() string {
	all, err := s.engine.Stream(s.t.Context())
	must(s.t, err)
	rowsOf := func(stream status.Stream) (rows []summary.ServiceSummary) {
		must(s.t, stream.Each(func(p *status.PolicyStatus, svc status.ServiceStatus) {
			rows = append(rows, summary.OfService(p.Name, &svc))
		}))
		return rows
	}
	whole, outlined := rowsOf(all), rowsOf(all.Outlining(func(*status.Reading) bool { return true }))
	if reflect.DeepEqual(whole, outlined) {
		return ""
	}
	return fmt.Sprintf("- %+v\n+ %+v", whole, outlined)
}

var errNoServer = errors.New("no such server")

// serverStatus returns the status of a server in a service, or errNoServer.
func (s *scenario) serverStatus(service, number string) (status.ServerStatus, error) {
	for _, srv := range s.serviceStatus(service).Servers {
		if srv.Name == number {
			return srv, nil
		}
	}
	return status.ServerStatus{}, errNoServer
}

// serverNumber returns "1" for "192.168.0.1:80". Other addresses, such as that of a sorry page, stay recognisable.
func serverNumber(addr string) string {
	return strings.TrimPrefix(strings.TrimSuffix(addr, ":80"), "192.168.0.")
}

// expectState implements "state SERVICE SERVER STATE [REASON]". The actual reason must contain the given one.
func (s *scenario) expectState(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	if err != nil {
		return err
	}
	if want := args[2]; srv.State.String() != want {
		return fmt.Errorf("got the state %v (%s), want %s", srv.State, srv.Reason, want)
	}
	if want := strings.Join(args[3:], " "); !strings.Contains(srv.Reason, want) {
		return fmt.Errorf("got the reason %q, want it to contain %q", srv.Reason, want)
	}
	return nil
}

// expectRecorded implements "recorded SERVER REASON", which expects an entry with that reason in the event history.
func (s *scenario) expectRecorded(args []string) error {
	var reasons []string
	for _, entry := range s.engine.History().Find(history.Query{Server: args[0]}).Entries {
		reasons = append(reasons, entry.Reason)
	}
	if want := strings.Join(args[1:], " "); !slices.Contains(reasons, want) {
		return fmt.Errorf("got the reasons %q, want %q among them", reasons, want)
	}
	return nil
}

// expectWeights implements "weights SERVICE SERVER CONFIGURED EFFECTIVE".
func (s *scenario) expectWeights(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	if err != nil {
		return err
	}
	return wantWords([]string{fmt.Sprint(srv.Weight), fmt.Sprint(srv.Serves)}, args[2:])
}

// expectOrigin implements "origin SERVICE SERVER declared|added|SOURCE|none", which expects how the server came into
// the service. With "none", the service must not have the server.
func (s *scenario) expectOrigin(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	if errors.Is(err, errNoServer) {
		return wantWords([]string{"none"}, args[2:])
	}
	return wantWords([]string{cmp.Or(srv.Origin, "declared")}, args[2:])
}

// expectMembers implements "members SERVICE [SERVER=WEIGHT...]", which expects exactly these servers in rotation.
func (s *scenario) expectMembers(args []string) error {
	var got []string
	for _, m := range s.serviceStatus(args[0]).Members {
		got = append(got, fmt.Sprintf("%s=%d", serverNumber(m.Addr), m.Weight))
	}
	return wantWords(got, args[1:])
}

// expectStandIns implements "kept SERVICE [SERVER...]", which expects the servers that stay in rotation only until
// their replacement is up.
func (s *scenario) expectStandIns(args []string) error {
	var got []string
	for _, addr := range s.serviceStatus(args[0]).AwaitingReplacement {
		got = append(got, serverNumber(addr))
	}
	return wantWords(got, args[1:])
}

// expectRemoved implements "removed SERVICE [SERVER=STATE...]", which expects the removed servers that have yet to leave.
func (s *scenario) expectRemoved(args []string) error {
	var got []string
	for _, srv := range s.serviceStatus(args[0]).Removed {
		got = append(got, serverNumber(srv.Addr)+"="+srv.State.String())
	}
	return wantWords(got, args[1:])
}

// expectDrains implements "drains SERVICE [SERVER ACTIVE DURATION|never]...", which expects each draining server with
// its active connections and the time until its deadline.
func (s *scenario) expectDrains(args []string) error {
	var got []string
	for _, d := range s.serviceStatus(args[0]).Draining {
		remaining := "never"
		if !d.Until.IsZero() {
			remaining = time.Until(d.Until).Round(time.Second).String()
		}
		got = append(got, serverNumber(d.Addr), fmt.Sprint(d.Active), remaining)
	}
	return wantWords(got, args[1:])
}

// expectDrainReason implements "drain-reason SERVICE [TEXT]", which concerns the reasons of all its drains.
func (s *scenario) expectDrainReason(args []string) error {
	var reasons []string
	for _, d := range s.serviceStatus(args[0]).Draining {
		reasons = append(reasons, d.Why)
	}
	return wantText(strings.Join(reasons, "; "), args[1:])
}

// expectHint implements "hint SERVICE [TEXT]", which expects the hint of the service and of each draining server.
func (s *scenario) expectHint(args []string) error {
	svc := s.serviceStatus(args[0])
	errs := []error{wantText(svc.Hint, args[1:])}
	for _, d := range svc.Draining {
		errs = append(errs, wantText(d.Hint, args[1:]))
	}
	return errors.Join(errs...)
}

// expectQuorum implements "quorum SERVICE [lost|gained]".
func (s *scenario) expectQuorum(args []string) error {
	return wantText(string(s.serviceStatus(args[0]).Quorum), args[1:])
}

// expectSource implements "source SERVICE SOURCE N [TEXT]", which expects that the source lists N servers and has that
// problem.
func (s *scenario) expectSource(args []string) error {
	for _, src := range s.serviceStatus(args[0]).Sources {
		if src.Source == args[1] {
			return errors.Join(wantNumber(src.Servers, args[2]), wantText(src.Problem, args[3:]))
		}
	}
	return errors.New("no such source")
}

// expectProblem implements "problem SERVICE [TEXT]".
func (s *scenario) expectProblem(args []string) error {
	return wantText(s.serviceStatus(args[0]).Problem, args[1:])
}

// expectOpen implements "open SERVICE [NAME...]", which expects the names of all its problems, sorted.
func (s *scenario) expectOpen(args []string) error {
	var got []string
	for _, p := range s.serviceStatus(args[0]).Open {
		got = append(got, string(p.Name))
	}
	slices.Sort(got)
	return wantWords(got, args[1:])
}

// expectAffected implements "affected SERVICE [TEXT]", which says how the problem service-affected hurts clients.
func (s *scenario) expectAffected(args []string) error {
	var effect string
	for _, p := range s.serviceStatus(args[0]).Open {
		if p.Name == problem.ServiceAffected {
			effect = p.Effect
		}
	}
	return wantText(effect, args[1:])
}

// expectPolicyProblem implements "policy-problem [TEXT]", which concerns the first policy.
func (s *scenario) expectPolicyProblem(args []string) error {
	return wantText(mustStatus(s.t, s.engine).Policies[0].Problem, args)
}
