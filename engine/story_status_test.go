package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"luavs/engine/journal"
	"luavs/engine/status"
)

// status returns the status of a service, by its number.
func (s *story) status(number string) (status.ServiceStatus, error) {
	all, err := s.engine.Status(s.ctx)
	if err != nil {
		return status.ServiceStatus{}, err
	}
	for _, p := range all.Policies {
		for _, svc := range p.Services {
			if svc.Name == "s"+number {
				return svc, nil
			}
		}
	}
	return status.ServiceStatus{}, errors.New("no such service")
}

// serverStatus returns the status of a server of a service, by their numbers.
func (s *story) serverStatus(service, number string) (status.ServerStatus, error) {
	svc, err := s.status(service)
	if err != nil {
		return status.ServerStatus{}, err
	}
	i := slices.IndexFunc(svc.Servers, func(srv status.ServerStatus) bool { return srv.Name == number })
	if i < 0 {
		return status.ServerStatus{}, errNoServer
	}
	return svc.Servers[i], nil
}

var errNoServer = errors.New("no such server")

func (s *story) state(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	if err != nil {
		return err
	}
	if reason := strings.Join(args[3:], " "); srv.State.String() != args[2] || !strings.Contains(srv.Reason, reason) {
		return fmt.Errorf("got %v %q", srv.State, srv.Reason)
	}
	return nil
}

func (s *story) recorded(args []string) error {
	var reasons []string
	for _, entry := range s.engine.Journal().Find(journal.Query{Server: args[0]}).Entries {
		reasons = append(reasons, entry.Reason)
	}
	if !slices.Contains(reasons, strings.Join(args[1:], " ")) {
		return fmt.Errorf("got %q", reasons)
	}
	return nil
}

func (s *story) weights(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	if err != nil {
		return err
	}
	return wantWords([]string{fmt.Sprint(srv.Weight), fmt.Sprint(srv.Serves)}, args[2:])
}

// wantWords returns an error unless two lists of words are equal.
func wantWords(got, want []string) error {
	if !slices.Equal(got, want) {
		return fmt.Errorf("got %v", got)
	}
	return nil
}

func (s *story) origin(args []string) error {
	srv, err := s.serverStatus(args[0], args[1])
	got := cmp.Or(srv.Origin, "declared")
	if errors.Is(err, errNoServer) {
		got, err = "none", nil
	}
	return cmp.Or(err, wantWords([]string{got}, args[2:]))
}

func (s *story) members(args []string) error {
	svc, err := s.status(args[0])
	var got []string
	for _, m := range svc.Members {
		got = append(got, serverNumber(m.Addr)+"="+strconv.Itoa(m.Weight))
	}
	return cmp.Or(err, wantWords(got, args[1:]))
}

func (s *story) kept(args []string) error {
	svc, err := s.status(args[0])
	var got []string
	for _, addr := range svc.Kept {
		got = append(got, serverNumber(addr))
	}
	return cmp.Or(err, wantWords(got, args[1:]))
}

func (s *story) drains(args []string) error {
	svc, err := s.status(args[0])
	var got []string
	for _, d := range svc.Draining {
		left := "never"
		if !d.Until.IsZero() {
			left = time.Until(d.Until).Round(time.Second).String()
		}
		got = append(got, serverNumber(d.Addr), fmt.Sprint(d.Active), left)
	}
	return cmp.Or(err, wantWords(got, args[1:]))
}

// serverNumber returns the number of a server with an address.
func serverNumber(addr string) string {
	return strings.TrimPrefix(strings.TrimSuffix(addr, ":80"), "192.168.0.")
}

func (s *story) hint(args []string) error {
	svc, err := s.status(args[0])
	err = cmp.Or(err, wantText(svc.Hint, args[1:]))
	for _, d := range svc.Draining {
		err = cmp.Or(err, wantText(d.Hint, args[1:]))
	}
	return err
}

func (s *story) quorum(args []string) error {
	svc, err := s.status(args[0])
	return cmp.Or(err, wantText(string(svc.Quorum), args[1:]))
}

func (s *story) source(args []string) error {
	svc, err := s.status(args[0])
	if err != nil {
		return err
	}
	for _, src := range svc.Sources {
		if src.Source == args[1] {
			return cmp.Or(wantWords([]string{fmt.Sprint(src.Servers)}, args[2:3]), wantText(src.Problem, args[3:]))
		}
	}
	return errors.New("no such source")
}

func (s *story) problem(args []string) error {
	svc, err := s.status(args[0])
	return cmp.Or(err, wantText(svc.Problem, args[1:]))
}

func (s *story) policyProblem(args []string) error {
	all, err := s.engine.Status(s.ctx)
	if err != nil {
		return err
	}
	return wantText(all.Policies[0].Problem, args)
}
