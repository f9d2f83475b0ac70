package top

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/engine"
	"luavs/engine/outlook"
)

// A fakeDaemon has a fixed view, and counts the commands that it gets.
type fakeDaemon struct {
	view              outlook.View
	viewErr, orderErr error
	orders            int
}

func (d *fakeDaemon) View(context.Context, outlook.Query) (outlook.View, error) {
	return d.view, d.viewErr
}

func (d *fakeDaemon) Order(context.Context, engine.Order) ([]engine.Ordered, error) {
	d.orders++
	return nil, d.orderErr
}

func TestACommandIsSentOnlyForWhatTheUserSaw(t *testing.T) {
	for _, tt := range []struct {
		daemon     fakeDaemon
		wantOrders int
		want       string
	}{
		{fakeDaemon{}, 1, "q quit"},
		{fakeDaemon{orderErr: errors.New("forbidden")}, 1, "forbidden"},
		{fakeDaemon{viewErr: errors.New("refused")}, 0, "does not respond"},
		{fakeDaemon{view: outlook.View{Seen: "other servers"}}, 0, "the servers changed"},
	} {
		s := openShop()
		typeKeys(s, "ddisk\r")

		s.exchange(t.Context(), &tt.daemon)

		got := s.footer().text
		if tt.daemon.orders != tt.wantOrders || !strings.Contains(got, tt.want) {
			t.Errorf("got %d commands and %q, want %d and %q", tt.daemon.orders, got, tt.wantOrders, tt.want)
		}
	}
}

func TestOnlyChangedLinesAreWritten(t *testing.T) {
	out, err := os.Create(filepath.Join(t.TempDir(), "screen"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	s := openShop()
	shown := s.draw(paint)
	s.message = "Cancelled."

	s.show(out, shown)

	written, err := os.ReadFile(out.Name())
	if !bytes.Contains(written, []byte(s.message)) || bytes.Contains(written, []byte("shop")) {
		t.Errorf("got %q and the error %v, want only the line with the message", written, err)
	}
}

func TestNoColorReplacesOnlyColours(t *testing.T) {
	for _, tt := range []struct{ noColor, style, want string }{
		{"", red, red},
		{"1", red, bold},
		{"1", reverse, reverse},
		{"1", "", ""},
	} {
		t.Setenv("NO_COLOR", tt.noColor)

		if got := paint(tt.style, "web"); !strings.HasPrefix(got, "\x1b["+tt.want+"mweb") {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
