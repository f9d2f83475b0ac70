package daemon

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lmittmann/tint"
	"golang.org/x/sys/unix"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/luaapi/host"
)

// A LogFormat is a value of --log-format.
type LogFormat string

// The formats of the log.
const (
	LogText  LogFormat = "text"
	LogJSON  LogFormat = "json"
	LogShort LogFormat = "short"
)

// LogConfig says where and how the daemon logs.
type LogConfig struct {
	Output io.Writer
	Format LogFormat
	Level  slog.Level
}

// logger returns a logger that never waits for the output. The caller must call end of the writer before
// the process exits.
func (c LogConfig) logger() (*slog.Logger, *asyncWriter) {
	w := c.Output
	if c.Format != LogShort { // that format needs its colours, and escapes everything else itself
		w = terminal.Writer{Writer: w}
	}
	direct := c.handler(w)
	async := newAsyncWriter(w, func(lost int) error {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, "log reader is too slow; lines were dropped", 0)
		r.Add("lines", lost)
		return direct.Handle(context.Background(), r)
	})
	return slog.New(c.handler(async)), async
}

func (c LogConfig) handler(w io.Writer) slog.Handler {
	if !isJournal(c.Output) {
		return c.formatter(w)
	}
	out := &priorityWriter{to: w}
	return priorityHandler{Handler: c.formatter(out), mu: new(sync.Mutex), out: out}
}

func (c LogConfig) formatter(w io.Writer) slog.Handler {
	o := &slog.HandlerOptions{Level: c.Level, ReplaceAttr: clipAttr}
	switch c.Format {
	case LogJSON:
		return slog.NewJSONHandler(w, o)
	case LogShort:
		return newShortHandler(w, c.Level)
	}
	return slog.NewTextHandler(w, o)
}

// clipAttr bounds a text in a log line: it may quote what a server, a list or a program says. The
// formats escape what cannot be printed.
func clipAttr(_ []string, a slog.Attr) slog.Attr {
	text := ""
	switch a.Value.Kind() {
	case slog.KindString:
		text = a.Value.String()
	case slog.KindAny:
		if err, ok := a.Value.Any().(error); ok {
			text = err.Error()
		}
	}
	if clipped := host.Clip(text); len(clipped) < len(text) {
		a.Value = slog.StringValue(clipped)
	}
	return a
}

// plainMessages replace messages in the short format. Programs match the originals in the other formats, but they
// mislead a person: every policy has a quorum, which is one server unless it declares another.
var plainMessages = map[string]string{"quorum lost": "too few servers up", "quorum gained": "enough servers up again"}

// newShortHandler returns a handler for lines that people read while LuaVS runs: with colours on a
// terminal, the time of day, and without paths and the level of ordinary lines.
func newShortHandler(w io.Writer, level slog.Level) slog.Handler {
	_, err := unix.IoctlGetTermios(int(os.Stderr.Fd()), unix.TCGETS) // where the log goes
	return tint.NewTextHandler(w, &tint.Options{
		Level: level, TimeFormat: time.TimeOnly, NoColor: err != nil || os.Getenv("NO_COLOR") != "",
		ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
			isOrdinary := a.Key == slog.LevelKey && a.Value.Any() == slog.LevelInfo
			if isOrdinary || slices.Contains([]string{"policy", "policies", "socket", "state", "cause"}, a.Key) {
				return slog.Attr{}
			}
			if a.Key == slog.MessageKey { // tint does not quote it
				a.Value = slog.StringValue(terminal.Line(cmp.Or(plainMessages[a.Value.String()], a.Value.String())))
			}
			return clipAttr(groups, a)
		},
	})
}

// libraryLog passes on what libraries log, except that serf's client has lost a connection. That happens at
// each reload, and the source reports it when it matters.
type libraryLog struct{ io.Writer }

func (l libraryLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("agent.client: Failed to decode response header")) {
		return len(line), nil
	}
	return l.Writer.Write(line)
}
