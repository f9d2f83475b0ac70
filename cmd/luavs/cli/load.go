package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/internal/files/regularfile"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// Commands that only examine policies load them without activating them, and print their errors as a compiler would.

// loadInactive loads policies that will not be activated, and prints their mistakes.
func loadInactive(paths []string, o policy.Options, env Env) ([]*reload.Policy, error) {
	o.Log = newLoadLog(env.Err)
	policies, err := reload.Load(context.Background(), paths, o)
	return policies, reviewLoad(policies, err, env)
}

// loadCopy loads the policy in a file as if the file were at path, which need not exist.
func loadCopy(file, path string, o policy.Options) ([]*reload.Policy, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil, usagef("check: --as needs the path of a file, such as %s", filepath.Join(path, "web.lua"))
	}
	text, err := regularfile.Read(file, compile.MaxSize)
	if err != nil {
		return nil, fmt.Errorf("policy: %w", err)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, fmt.Errorf("policy %s: the file is empty, so the daemon would not apply it", path)
	}
	p, err := policy.Load(context.Background(), filepath.Clean(path), text, o)
	if err != nil {
		return nil, err
	}
	return []*reload.Policy{{Policy: p}}, nil
}

// reviewLoad adds the errors that only all policies together reveal to the error of their load, and prints the mistakes.
func reviewLoad(policies []*reload.Policy, err error, env Env) error {
	configs := configsOf(policies)
	err = errors.Join(err, config.Conflicts(configs...), config.RequireOnce(configs...))
	return printMistakes(err, env.Err)
}

func closePolicies(policies []*reload.Policy) {
	for _, p := range policies {
		p.Close(context.Background())
	}
}

// printMistakes prints the mistakes in err with their lines of code, and the other errors, and
// returns errReported. If err is nil or has no mistakes, it prints nothing and returns err.
func printMistakes(err error, w io.Writer) error {
	found := false
	for _, one := range split(err) {
		var m *policy.LoadErrors
		if errors.As(one, &m) {
			found = true
			fmt.Fprintln(w, strings.TrimRight(m.Excerpts(), "\n"))
		}
	}
	if !found {
		return err
	}
	for _, one := range split(err) {
		var m *policy.LoadErrors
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

// A loadHandler is the log of a command that loads policies without running them. It prints a warning about a line of a
// policy as a compiler would. Other records, such as those that the policy logs itself, stay log lines.
type loadHandler struct {
	slog.Handler
	out io.Writer
}

func newLoadLog(out io.Writer) *slog.Logger {
	return slog.New(loadHandler{slog.NewTextHandler(out, nil), out})
}

func (h loadHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return loadHandler{h.Handler.WithAttrs(attrs), h.out}
}

func (h loadHandler) Handle(ctx context.Context, r slog.Record) error {
	fields := map[string]string{}
	for a := range r.Attrs {
		fields[a.Key] = a.Value.String()
	}
	isAboutALine := r.Level == slog.LevelWarn && len(fields) == 2 && fields["at"] != "" && fields["err"] != ""
	if !isAboutALine {
		return h.Handler.Handle(ctx, r)
	}
	_, err := fmt.Fprintln(h.out, terminal.Line(fmt.Sprintf("warning: %s: %s: %s", fields["at"], r.Message, fields["err"])))
	return err
}
