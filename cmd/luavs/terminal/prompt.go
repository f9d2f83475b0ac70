package terminal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"golang.org/x/term"
)

// This file is the interactive prompt of luavs eval, on the line editor of golang.org/x/term.
//
// Its history is never written to disk, because code may hold secrets.
//
// The terminal is in raw mode only while the user types.

// A Language is what the prompt needs to know about the code that is typed.
type Language struct {
	IsIncomplete func(code string) bool

	// JoinLines returns code as one line for the history, unless that would change its meaning.
	JoinLines func(code string) (line string, ok bool)

	// Complete returns the sorted names that can finish a path such as "a.b:c", without "a.b:".
	Complete func(ctx context.Context, path string) ([]string, error)

	// Run runs code and prints its results. Ctrl-C ends ctx.
	Run func(ctx context.Context, code string)
}

const (
	firstPrompt, furtherPrompt = "> ", ">> "

	keyCtrlC = 3

	usualWidth, usualHeight = 80, 24 // of a terminal that reports no size
)

// errInterrupted is Ctrl-C while code is typed.
var errInterrupted = errors.New("interrupted")

type session struct {
	Language
	in     *os.File
	out    io.Writer
	editor *term.Terminal
}

// RunPrompt reads code from a terminal and runs it, until Ctrl-D. The terminal is in raw mode only while the user types.
func RunPrompt(in *os.File, out io.Writer, language Language) error {
	interrupts := make(chan os.Signal, 1) // so that a late Ctrl-C does not end the process
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	s := &session{Language: language, in: in, out: out}
	s.resetEditor()
	for {
		code, err := s.readCode()
		switch {
		case errors.Is(err, errInterrupted):
			fmt.Fprintln(out, "^C")
			s.resetEditor()
		case errors.Is(err, io.EOF):
			fmt.Fprintln(out)
			return nil
		case err != nil:
			return fmt.Errorf("read the terminal: %w", err)
		case strings.TrimSpace(code) != "":
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
			s.Run(ctx, code)
			stop()
		}
	}
}

// resetEditor discards what was typed, which the editor has no other way to do, and keeps the history.
func (s *session) resetEditor() {
	editor := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{keyboard{s.in}, s.out}, firstPrompt)
	editor.AutoCompleteCallback = s.onKey
	if s.editor != nil {
		editor.History = s.editor.History
	}
	s.editor = editor
}

// readCode reads lines until the code is complete.
func (s *session) readCode() (string, error) {
	fd := int(s.in.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", err
	}
	defer term.Restore(fd, before)
	width, height, _ := term.GetSize(fd)
	s.editor.SetSize(cmp.Or(width, usualWidth), cmp.Or(height, usualHeight))
	s.editor.SetPrompt(firstPrompt)
	code, err := s.editor.ReadLine()
	s.editor.SetPrompt(furtherPrompt)
	for err == nil && s.IsIncomplete(code) {
		var line string
		line, err = s.editor.ReadLine()
		code += "\n" + line
	}
	if line, ok := s.JoinLines(code); err == nil && ok && line != code {
		s.editor.History.Add(line)
	}
	return code, err
}

// A keyboard reports Ctrl-C as an error of its own. The editor would take it for the end of the input.
type keyboard struct{ io.Reader }

func (k keyboard) Read(keys []byte) (int, error) {
	n, err := k.Reader.Read(keys)
	if bytes.IndexByte(keys[:n], keyCtrlC) >= 0 {
		return 0, errInterrupted
	}
	return n, err
}
