package daemon

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"log/syslog"
	"os"
	"sync"
	"syscall"
)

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
