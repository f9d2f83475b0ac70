package daemon

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestALogLineIsBounded(t *testing.T) {
	hostile := "web1\x1b[2J\nforged\n\u009b31m\u202e" + strings.Repeat("x", 100_000)
	for _, format := range []LogFormat{LogText, LogJSON, LogShort} {
		var b bytes.Buffer
		log, out := LogConfig{Output: &b, Format: format}.logger()
		log.Info("source failed\x1b\n", "err", errors.New(hostile), "name", hostile)
		out.end()
		<-out.done
		if b.Len() > 40_000 || b.Len() == 0 || strings.Count(b.String(), "\n") != 1 || strings.ContainsAny(b.String(), "\x1b\u009b\u202e") {
			t.Errorf("%s: %d bytes: %.200s", format, b.Len(), &b)
		}
	}
}

func TestOnlyTheShortFormatRewordsTheQuorum(t *testing.T) {
	for format, want := range map[LogFormat]string{LogText: `msg="quorum lost"`, LogShort: "too few servers up"} {
		var b bytes.Buffer

		slog.New(LogConfig{Format: format}.formatter(&b)).Warn("quorum lost")

		if !strings.Contains(b.String(), want) {
			t.Errorf("%s: got %q, want %q in it", format, &b, want)
		}
	}
}
