package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/lmittmann/tint"
	"golang.org/x/sys/unix"

	"luavs/luaapi/host"
)

// logFlags are the flags for logging.
type logFlags struct{ format, level *string }

func (f *flags) log() logFlags {
	return logFlags{
		format: f.String("log-format", "text", "`format` of the log: text, json, or short, to read in a terminal"),
		level:  f.String("log-level", "info", "lowest `level` to log: debug (each check), info, warn or error"),
	}
}

// logger returns a logger for w that never waits for w. The caller must call end of the writer when
// the process ends.
func (f logFlags) logger(w io.Writer) (*slog.Logger, *asyncWriter, error) {
	if t, ok := w.(terminal); ok && *f.format == "short" {
		w = t.Writer // it would remove the colours; the handler lets nothing else pass
	}
	direct, err := f.handler(w)
	if err != nil {
		return nil, nil, err
	}
	async := newAsyncWriter(w, func(lost int) error {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, "log reader is too slow; lines were dropped", 0)
		r.Add("lines", lost)
		return direct.Handle(context.Background(), r)
	})
	handler, err := f.handler(async)
	return slog.New(handler), async, err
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

// handler returns a handler that writes to w with the format and the level of the flags.
func (f logFlags) handler(w io.Writer) (slog.Handler, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(*f.level)); err != nil {
		return nil, usageError{fmt.Sprintf("--log-level: %q is not debug, info, warn or error", *f.level)}
	}
	o := &slog.HandlerOptions{Level: level, ReplaceAttr: clipAttr}
	switch *f.format {
	case "text":
		return slog.NewTextHandler(w, o), nil
	case "json":
		return slog.NewJSONHandler(w, o), nil
	case "short":
		return newShortHandler(w, level), nil
	}
	return nil, usageError{fmt.Sprintf("--log-format: %q is not text, json or short", *f.format)}
}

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
				a.Value = slog.StringValue(safe(a.Value.String()))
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
