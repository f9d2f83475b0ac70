package emit

import (
	"fmt"
	"iter"
	"strings"

	"luavs/luaapi/lua/compile"
)

// A Level says what became of something that the policy does not have as it was written.
type Level int

const (
	LeftOut    Level = iota // nothing changes without it
	Changed                 // it means something else now
	Impossible              // the user has to decide

	// Explained is for a line that was imported and means the same. Only the policy has the note, and not the report.
	Explained Level = -1
)

// A File is the text of a file that is imported.
type File struct{ Path, Text string }

// Lines returns the lines of the files, without their ends.
func Lines(files ...File) iter.Seq2[Position, string] {
	return func(yield func(Position, string) bool) {
		for _, f := range files {
			at := Position{File: f.Path}
			for line := range strings.Lines(f.Text) {
				at.Line++
				if !yield(at, strings.TrimRight(line, "\r\n")) {
					return
				}
			}
		}
	}
}

// A Position is a line of an imported file, counted from 1.
type Position struct {
	File string
	Line int
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// A Note tells what became of a line.
type Note struct {
	At    Position
	Level Level
	Text  string // one line
}

func (n Note) String() string { return oneLine(n.At.String() + ": " + n.Text) }

// MaxImportedFile is the size of the largest file to import, in bytes. Other formats are longer than their policies.
const MaxImportedFile = 2 * compile.MaxSize
