package daemon

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
)

// Names and errors can come from a server or a registry, which must not be able to flood the log, forge a line in it,
// or send escape sequences to an operator's terminal.
func TestAMessageStaysOneBoundedLineWithoutControlCharacters(t *testing.T) {
	hostile := "web1\x1b[2J\nforged\n\u009b31m\u202e" + strings.Repeat("x", 100_000)
	for _, format := range []LogFormat{LogText, LogJSON, LogShort} {
		var b bytes.Buffer
		log, out := LogConfig{Output: &b, Format: format}.logger()
		log.Info("source failed\x1b\n", "err", errors.New(hostile), "name", hostile)
		out.close()
		<-out.done

		if b.Len() > 40_000 {
			t.Errorf("%s: got %d bytes, want at most 40,000", format, b.Len())
		}
		if lines := linesIn(b.Bytes()); lines != 1 {
			t.Errorf("%s: got %d lines, want 1", format, lines)
		}
		if strings.ContainsAny(b.String(), "\x1b\u009b\u202e") {
			t.Errorf("%s: got %.200q, want no control characters", format, &b)
		}
	}
}

// Programs may match the messages of the other formats, whereas the short format is for people.
func TestOnlyTheShortFormatRewordsTheQuorum(t *testing.T) {
	for format, want := range map[LogFormat]string{LogText: `msg="quorum lost"`, LogShort: "too few servers up"} {
		var b bytes.Buffer

		slog.New(LogConfig{Format: format}.formatter(&b)).Warn("quorum lost")

		if !strings.Contains(b.String(), want) {
			t.Errorf("%s: got %q, want %q in it", format, &b, want)
		}
	}
}
