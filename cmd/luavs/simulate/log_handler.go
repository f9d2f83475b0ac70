package simulate

import (
	"context"
	"fmt"
	"log/slog"

	"luavs/luaapi/bind/misuse"
)

// A logHandler writes the log of a daemon into the timeline.
type logHandler struct {
	director *director

	// process is nil for what the test itself logs.
	process *process
}

func (h logHandler) Enabled(_ context.Context, l slog.Level) bool {
	return l >= slog.LevelInfo && !h.process.isKilled()
}

func (h logHandler) WithAttrs([]slog.Attr) slog.Handler { return h } // only the name of the policy
func (h logHandler) WithGroup(string) slog.Handler      { return h }

func (h logHandler) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for a := range r.Attrs {
		text += fmt.Sprintf(" %s=%q", a.Key, a.Value)
	}
	h.director.addLine(timelineLine{text: h.process.label(text), loggedBy: h.director})
	if r.Message == misuse.Ignored || r.Message == misuse.Refused {
		h.director.gap("%s", text)
	}
	return nil
}
