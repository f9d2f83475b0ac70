package program

import (
	"path/filepath"
	"strings"

	"luavs/internal/files/regularfile"
)

const (
	// maxLine is how much the kernel reads of a #! line, in bytes (execve(2)).
	maxLine = 256

	// maxInterpreters is how many scripts may have a script as their interpreter, as in the kernel.
	maxInterpreters = 5
)

// vet returns why Vet rejects the program at path, or one that runs in its place: the interpreter
// in the #! line of a script.
func (c Command) vet(path string, env []string, level int) error {
	if err := c.Vet(path); err != nil || level == maxInterpreters {
		return err
	}
	for _, next := range c.interpreters(path, env) {
		if err := c.vet(next, env, level+1); err != nil {
			return err
		}
	}
	return nil
}

// interpreters returns the program in the #! line of a script. With env(1), these are env and the
// programs that it could find by the other words of the line.
func (c Command) interpreters(path string, env []string) []string {
	text, _ := regularfile.Read(path, maxLine) // the beginning of a larger one; what cannot be read is no script
	line, _, _ := strings.Cut(string(text), "\n")
	rest, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(rest)
	if !isScript || len(words) == 0 {
		return nil
	}
	found := []string{words[0]}
	if !filepath.IsAbs(words[0]) {
		found[0] = filepath.Join("/", c.Dir, words[0])
	}
	if filepath.Base(words[0]) != "env" {
		return found
	}
	for _, word := range words[1:] {
		if program, err := lookUp(word, env); err == nil && !strings.HasPrefix(word, "-") {
			found = append(found, program)
		}
	}
	return found
}
