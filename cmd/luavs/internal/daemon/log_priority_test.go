package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestOnlyTheJournalGetsPriorities(t *testing.T) {
	for _, format := range []LogFormat{LogText, LogJSON, LogShort} {
		journal, redirected := createLog(t), createLog(t)
		var stat syscall.Stat_t
		if err := syscall.Stat(journal.Name(), &stat); err != nil {
			t.Fatal(err)
		}
		t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", stat.Dev, stat.Ino))
		for file, want := range map[*os.File]string{journal: "<7><6><4><3><3><3>", redirected: ""} {
			log, out := LogConfig{Output: file, Format: format, Level: slog.LevelDebug}.logger()
			log.Debug("a")
			log.Info("b\n<0>forged")
			log.With("policy", "web.lua").Warn("c")
			log.WithGroup("group").Error("d")
			out.close()
			<-out.done
			fmt.Fprintln(ErrorOutput(file), "luavs: e\nluavs: f")
			text, err := os.ReadFile(file.Name())
			if err != nil {
				t.Fatal(err)
			}
			priorities := regexp.MustCompile(`(?m)^<\d>`).FindAllString(string(text), -1)
			if strings.Join(priorities, "") != want || linesIn(text) != 6 {
				t.Errorf("%s: want six lines with the priorities %q, got\n%s", format, want, text)
			}
		}
	}
}

func createLog(t *testing.T) *os.File {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}
