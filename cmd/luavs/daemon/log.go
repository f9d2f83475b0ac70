package daemon

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"log/syslog"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lmittmann/tint"
	"golang.org/x/term"

	"luavs/cmd/luavs/terminal"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/host"
)

// The daemon logs in the format that its flags choose. In the systemd journal, each line also has its priority.

// A LogFormat is a value of --log-format.
type LogFormat string

// These are the values of --log-format.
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

	// dataplane selects the words of the short format.
	dataplane Dataplane
}

// logger returns a logger that never waits for the output. The caller must close the returned writer before the process
// exits, or the last lines may be lost.
func (c LogConfig) logger() (*slog.Logger, *asyncWriter) {
	w := c.Output
	// Escape sequences in logged text must not reach a terminal. The short format needs its own for colours, and
	// escapes everything else itself.
	if c.Format != LogShort {
		w = terminal.Writer{Writer: w}
	}
	direct := c.handler(w)
	async := newAsyncWriter(w, func(lost int) error {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, "log reader is too slow; lines were dropped", 0)
		r.Add("lines", lost, "fix", "check journald or your log collector")
		return direct.Handle(context.Background(), r)
	})
	return slog.New(c.handler(async)), async
}

// handler returns a handler that writes to w. If the output is the systemd journal, it marks each line with its
// priority.
func (c LogConfig) handler(w io.Writer) slog.Handler {
	if !isJournal(c.Output) {
		return c.formatter(w)
	}
	out := &priorityWriter{to: w}
	return priorityHandler{Handler: c.formatter(out), mu: new(sync.Mutex), out: out}
}

func (c LogConfig) formatter(w io.Writer) slog.Handler {
	switch c.Format {
	case LogJSON:
		return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: c.Level, ReplaceAttr: jsonAttr})
	case LogShort:
		return newShortHandler(w, c.Level, c.dataplane)
	}
	return slog.NewTextHandler(w, &slog.HandlerOptions{Level: c.Level, ReplaceAttr: clipAttr})
}

// jsonAttr follows a change of the table with the text that the other formats show. The structure stays, because
// programs may read it.
func jsonAttr(groups []string, a slog.Attr) slog.Attr {
	step, isStep := a.Value.Any().(plan.Step)
	if !isStep {
		return clipAttr(groups, a)
	}
	// The members of a group pass through this function too, so the step needs another type. Its JSON is the same.
	type structure plan.Step
	const inline = ""
	return slog.Group(inline, a.Key, structure(step), a.Key+"_text", step.String())
}

// clipAttr limits the length of a string or an error in a log line, because it may quote a server's response or a
// program's output. Unprintable characters are left to the handlers, which escape them.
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
// mislead a person: every policy has a quorum, which is one server unless it declares another, and the table
// is not in the kernel if the built-in proxy forwards the traffic.
var plainMessages = map[string]string{
	"quorum lost":    "too few servers up",
	"quorum gained":  "enough servers up again",
	"kernel updated": "forwarding changed",

	"kernel rejected a change; will retry": "cannot change forwarding; will retry",
}

// omittedInShortFormat has the attributes that would clutter a terminal.
var omittedInShortFormat = []string{"policy", "policies", "socket", "state", "cause"}

// newShortHandler returns a handler for lines that people read while LuaVS runs. It uses colours on a terminal, shows
// only the time of day, and leaves out paths and the level INFO.
func newShortHandler(w io.Writer, level slog.Level, dataplane Dataplane) slog.Handler {
	// The log goes to standard error, and w only wraps that, so the file itself is examined.
	isTerminal := term.IsTerminal(int(os.Stderr.Fd()))
	return tint.NewTextHandler(w, &tint.Options{
		Level:      level,
		TimeFormat: time.TimeOnly,
		NoColor:    !isTerminal || os.Getenv("NO_COLOR") != "",
		ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
			isInfoLevel := a.Key == slog.LevelKey && a.Value.Any() == slog.LevelInfo
			if isInfoLevel || slices.Contains(omittedInShortFormat, a.Key) {
				return slog.Attr{}
			}
			// The proxy ignores the forwarding method, so the log names it as the status does.
			if step, isStep := a.Value.Any().(plan.Step); isStep && dataplane == Proxy {
				a.Value = slog.StringValue(strings.ReplaceAll(step.String(), " nat ", " proxy "))
			}
			// tint escapes attributes, but not the message.
			if a.Key == slog.MessageKey {
				message := a.Value.String()
				message = cmp.Or(plainMessages[message], message)
				a.Value = slog.StringValue(terminal.Line(message))
			}
			return clipAttr(groups, a)
		},
	})
}

// A libraryLog passes on the lines that libraries write with the standard logger. It drops the one in which Serf's
// client reports a closed connection, because that happens at each reload, and the server source reports a real failure
// itself. The client offers nothing but this text to recognise it by.
type libraryLog struct{ io.Writer }

func (l libraryLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("agent.client: Failed to decode response header")) {
		return len(line), nil
	}
	return l.Writer.Write(line)
}

// isJournal reports whether w is connected to the systemd journal. The presence of JOURNAL_STREAM does not prove that,
// because a process inherits the variable even if its output is redirected.
func isJournal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	if err != nil {
		return false
	}
	stat := info.Sys().(*syscall.Stat_t)
	return os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}

// ErrorOutput returns a writer for complete lines. If w is connected to the systemd journal, the lines are recorded
// with the priority of errors.
func ErrorOutput(w io.Writer) io.Writer {
	if !isJournal(w) {
		return w
	}
	return &priorityWriter{to: w, priority: syslog.LOG_ERR}
}

// A priorityWriter starts each line with a priority as in sd-daemon(3). The journal removes that prefix.
type priorityWriter struct {
	to       io.Writer
	priority syslog.Priority
}

func (w *priorityWriter) Write(lines []byte) (int, error) {
	var prefixed []byte
	for line := range bytes.Lines(lines) {
		prefixed = fmt.Appendf(prefixed, "<%d>%s", w.priority, line)
	}
	if _, err := w.to.Write(prefixed); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// A priorityHandler gives each record the priority of its level. The embedded handler writes to out.
type priorityHandler struct {
	slog.Handler

	// mu guards out, which the handlers from WithAttrs and WithGroup share with this one.
	mu  *sync.Mutex
	out *priorityWriter
}

func (h priorityHandler) Handle(ctx context.Context, r slog.Record) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.out.priority = priorityOf(r.Level)
	return h.Handler.Handle(ctx, r)
}

func (h priorityHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

func (h priorityHandler) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}

func priorityOf(level slog.Level) syslog.Priority {
	switch {
	case level >= slog.LevelError:
		return syslog.LOG_ERR
	case level >= slog.LevelWarn:
		return syslog.LOG_WARNING
	case level >= slog.LevelInfo:
		return syslog.LOG_INFO
	}
	return syslog.LOG_DEBUG
}
