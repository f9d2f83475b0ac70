package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"luavs/engine"
	"luavs/luaapi"
	"luavs/luaapi/reload"
)

// loadInactive loads policies that will not be activated, and prints their mistakes.
func loadInactive(paths []string, o luaapi.Options, env Env) ([]*reload.Policy, error) {
	o.Log = newLoadLog(env.Err)
	policies, err := reload.Load(context.Background(), paths, o)
	var configs []engine.Config
	for _, p := range policies {
		configs = append(configs, p.Config())
	}
	if err := errors.Join(err, engine.Conflicts(configs...)); err != nil {
		return policies, printMistakes(err, env.Err)
	}
	return policies, nil
}

func closePolicies(policies []*reload.Policy) {
	for _, p := range policies {
		p.Close(context.Background())
	}
}

// printMistakes prints the mistakes in err with their lines of code, and the other errors, and
// returns errReported. If err has no mistakes, it prints nothing and returns err.
func printMistakes(err error, w io.Writer) error {
	found := false
	for _, one := range split(err) {
		var m *luaapi.Mistakes
		if errors.As(one, &m) {
			found = true
			fmt.Fprintln(w, strings.TrimRight(m.Excerpts(), "\n"))
		}
	}
	if !found {
		return err
	}
	for _, one := range split(err) {
		var m *luaapi.Mistakes
		if !errors.As(one, &m) {
			fmt.Fprintln(w, "luavs:", one)
		}
	}
	return errReported
}

// split returns the errors that err joins.
func split(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	var all []error
	for _, one := range joined.Unwrap() {
		all = append(all, split(one)...)
	}
	return all
}
