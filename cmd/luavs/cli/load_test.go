package cli

import (
	"log/slog"
	"strings"
	"testing"
)

func TestOnlyAWarningAboutALineIsPrintedLikeACompilers(t *testing.T) {
	for _, tt := range []struct {
		level  slog.Level
		fields []any
		want   string
	}{
		{slog.LevelWarn, []any{"at", "a.lua:1", "err", "typo"}, "warning: a.lua:1: ignored: typo"},
		{slog.LevelInfo, []any{"at", "a.lua:1", "err", "typo"}, "msg=ignored"},
		{slog.LevelWarn, []any{"at", "a.lua:1", "err", "typo", "server", "web1"}, "server=web1"},
		{slog.LevelWarn, []any{"at", "a.lua:1", "server", "web1"}, "server=web1"},
		{slog.LevelWarn, []any{"err", "typo", "server", "web1"}, "server=web1"},
	} {
		var out strings.Builder

		newLoadLog(&out).Log(t.Context(), tt.level, "ignored", tt.fields...)

		if !strings.Contains(out.String(), tt.want) {
			t.Errorf("%v %v: got %q, want %q in it", tt.level, tt.fields, &out, tt.want)
		}
	}
}
