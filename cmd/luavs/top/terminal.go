package top

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/status/summary"
)

// A Daemon is what top shows.
type Daemon interface {
	View(context.Context, summary.Query) (summary.View, error)
	Command(context.Context, request.Command) ([]request.Result, error)
}

const (
	keyWait = time.Second / 4
	timeout = 5 * time.Second // for the daemon
)

func newScreen(ctx context.Context, d Daemon, isTerminal bool) (*screen, error) {
	locale := strings.ToLower(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")))
	query := summary.Query{Limit: 100, Events: 50, NamesPeers: isTerminal}
	s := &screen{query: query, width: 120, height: 50, graphs: strings.Contains(locale, "utf")}
	s.exchange(ctx, d)
	return s, s.lost
}

// Once prints one screen without colours.
func Once(ctx context.Context, d Daemon, w io.Writer) error {
	columns, height := terminal.Size()
	isTerminal := columns > 0
	s, err := newScreen(ctx, d, isTerminal)
	if err != nil {
		return err
	}
	if isTerminal {
		s.width, s.height = columns, height
	} else {
		keepScriptWords(&s.view)
	}
	lines := s.draw(func(_, text string) string { return text })
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	_, err = fmt.Fprintln(w, strings.TrimRight(strings.Join(lines[:len(lines)-1], "\n"), "\n"))
	return err
}

// keepScriptWords removes the words that are only for people from a view, because scripts search the others in a pipe.
func keepScriptWords(v *summary.View) {
	v.Small, v.Summary.Headline = false, summary.Headline{}
	v.Summary.Pair, v.Summary.Directors = nil, nil
	showAll := func(problems []summary.ProblemGroup) {
		for i := range problems {
			problems[i].InLines = false
		}
	}
	showAll(v.Summary.Open)
	for _, r := range v.Rows {
		showAll(r.Problems)
	}
	for i := range v.Events {
		v.Events[i].Named = ""
	}
}

// Run shows the daemon on a terminal until the user or ctx ends it.
func Run(ctx context.Context, d Daemon, in, out *os.File) error {
	const isTerminal = true
	s, err := newScreen(ctx, d, isTerminal)
	if err != nil {
		return err
	}
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return fmt.Errorf("top: the input is not a terminal: %w; use ssh -t, or luavs top --once", err)
	}
	defer term.Restore(int(in.Fd()), before)
	io.WriteString(out, "\x1b[?1049h\x1b[?25l\x1b[?7l") // the other screen, no cursor, no wrapping
	defer io.WriteString(out, "\x1b[?7h\x1b[?25h\x1b[?1049l")
	var shown []string
	for asked := time.Now(); !s.ended && ctx.Err() == nil; {
		shown = s.show(out, shown)
		keys, err := readKeys(in, keyWait)
		if err != nil {
			return fmt.Errorf("top: read the terminal: %w", err)
		}
		for _, key := range keys {
			query := s.query
			s.press(key)
			if s.unsent != nil || s.query != query {
				s.exchange(ctx, d)
			}
		}
		if !s.held && !s.ended && time.Since(asked) >= s.view.Refresh() {
			s.exchange(ctx, d)
			asked = time.Now()
		}
	}
	return nil
}

// exchange gets a new view, and sends the user's command unless that is outdated.
func (s *screen) exchange(ctx context.Context, d Daemon) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	view, err := d.View(ctx, s.query)
	s.lost = err
	if err == nil {
		s.view = view
	}
	cmd := s.unsent
	s.unsent = nil
	if cmd == nil {
		return
	}
	if err != nil {
		s.message = "The command was not sent, because LuaVS does not respond."
	} else if view.Seen != cmd.seen {
		s.message = "The command was not sent, because the servers changed in the meantime."
	} else if _, err := d.Command(ctx, cmd.Command); err != nil {
		s.message = err.Error()
	} else {
		s.exchange(ctx, d)
	}
}

// show writes the lines that differ from those shown, and returns all.
func (s *screen) show(out *os.File, shown []string) []string {
	width, height, _ := term.GetSize(int(out.Fd())) // a serial line has none
	s.width, s.height = cmp.Or(width, 80), cmp.Or(height, 24)
	lines := s.draw(paint)
	var b strings.Builder
	for i, text := range lines {
		if len(shown) != len(lines) || shown[i] != text {
			fmt.Fprintf(&b, "\x1b[%dH%s", i+1, text)
		}
	}
	if b.Len() > 0 {
		io.WriteString(out, "\x1b[?2026h"+b.String()+"\x1b[?2026l") // as one picture
	}
	return lines
}

func paint(style, text string) string {
	if os.Getenv("NO_COLOR") != "" && style != reverse && style != "" {
		style = bold
	}
	return "\x1b[" + style + "m" + text + "\x1b[m"
}

// readKeys returns the keys that are pressed within a time.
func readKeys(in *os.File, within time.Duration) ([]string, error) {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(in.Fd()), Events: unix.POLLIN}}, int(within.Milliseconds()))
	if n == 0 || errors.Is(err, unix.EINTR) {
		return nil, nil
	}
	text := make([]byte, 4096)
	n, err = in.Read(text)
	return splitKeys(string(text[:n])), err
}

func splitKeys(text string) (keys []string) {
	names := map[string]string{
		"\r": "enter", "\n": "enter", "\x1b": "esc", "\x7f": "backspace", "\b": "backspace", "\x03": "interrupt",
		"\x1b[A": "up", "\x1b[B": "down", "\x1b[5~": "page up", "\x1b[6~": "page down",
		"\x1b[H": "home", "\x1b[1~": "home", "\x1b[F": "end", "\x1b[4~": "end",
	}
	for text = strings.ReplaceAll(text, "\x1bO", "\x1b["); text != ""; {
		_, size := utf8.DecodeRuneInString(text)
		if rest, ok := strings.CutPrefix(text, "\x1b["); ok {
			size = min(len(text), len(text)-len(strings.TrimLeft(rest, "0123456789;"))+1)
		}
		keys, text = append(keys, cmp.Or(names[text[:size]], text[:size])), text[size:]
	}
	return keys
}
