package daemon

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
)

// systemd reads a prefix such as "<3>" as the syslog priority of a line. It sets JOURNAL_STREAM to the device and inode
// of its own stream, so that a process can tell whether its output has been redirected elsewhere.
func TestOnlyLinesForTheSystemdJournalGetAPriority(t *testing.T) {
	priorityPrefix := regexp.MustCompile(`(?m)^<\d>`)
	journalStream, redirected := createLogFile(t), createLogFile(t)
	var stat syscall.Stat_t
	must(t, syscall.Stat(journalStream.Name(), &stat))
	t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", stat.Dev, stat.Ino))

	tests := []struct {
		name           string
		output         *os.File
		wantPriorities string
	}{
		{"the journal", journalStream, "<7><6><4><3><3><3>"},
		{"another file", redirected, ""},
	}
	for _, format := range []LogFormat{LogText, LogJSON, LogShort} {
		for _, tt := range tests {
			text := writeSixLines(t, tt.output, format)

			if got := linesIn(text); got != 6 {
				t.Errorf("%s to %s: got %d lines, want 6:\n%s", format, tt.name, got, text)
			}
			got := string(bytes.Join(priorityPrefix.FindAll(text, -1), nil))
			if got != tt.wantPriorities {
				t.Errorf("%s to %s: got the priorities %q, want %q", format, tt.name, got, tt.wantPriorities)
			}
		}
	}
}

// writeSixLines empties a file, logs a message of each level to it, and adds an error of two lines. One message tries
// to forge a line with another priority. It returns the contents of the file.
func writeSixLines(t *testing.T, file *os.File, format LogFormat) []byte {
	t.Helper()
	must(t, file.Truncate(0))

	log, out := LogConfig{Output: file, Format: format, Level: slog.LevelDebug}.logger()
	log.Debug("debug")
	log.Info("info\n<0>forged")
	log.With("policy", "web.lua").Warn("warning")
	log.WithGroup("group").Error("error")
	out.close()
	<-out.done
	fmt.Fprintln(ErrorOutput(file), "luavs: first line\nluavs: second line")

	text, err := os.ReadFile(file.Name())
	must(t, err)
	return text
}

// createLogFile returns an empty file that is open for appending.
func createLogFile(t *testing.T) *os.File {
	t.Helper()
	file, err := os.OpenFile(filepath.Join(t.TempDir(), "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(t, err)
	t.Cleanup(func() { file.Close() })
	return file
}
