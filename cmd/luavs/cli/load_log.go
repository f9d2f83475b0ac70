package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"luavs/cmd/luavs/terminal"
)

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
