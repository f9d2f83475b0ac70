package daemon

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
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

func TestAChangeOfTheTableIsReadableInEachFormat(t *testing.T) {
	step := plan.Step{Change: ipvs.Change{Op: ipvs.DelService, Service: ipvs.Service{ServiceKey: ipvstest.VIP(1)}}}
	logged := func(format LogFormat) []byte {
		var b bytes.Buffer
		steps := plan.StepLog{Log: slog.New(LogConfig{Format: format}.formatter(&b))}
		steps.Add(plan.ApplyResult{Steps: []plan.Step{step}, Errs: []error{nil}}, 0, nil)
		return b.Bytes()
	}

	var line struct {
		Change json.RawMessage `json:"change"`
		Text   string          `json:"change_text"`
	}
	must(t, json.Unmarshal(logged(LogJSON), &line))
	structure, err := json.Marshal(step)
	must(t, err)
	if !bytes.Equal(line.Change, structure) || line.Text != step.String() {
		t.Errorf("got %s and %q, want %s and %q", line.Change, line.Text, structure, step)
	}

	// The demo has no kernel table.
	if short := logged(LogShort); bytes.Contains(short, []byte("kernel")) {
		t.Errorf("got %q, want no mention of a kernel in the short format", short)
	}
}
