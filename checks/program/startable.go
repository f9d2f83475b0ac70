package program

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"luavs/internal/files/regularfile"
)

// CannotStart returns why the program would not start now, or nil. It starts nothing.
func (c Command) CannotStart() error {
	cmd, err := c.prepare()
	if err != nil {
		return err
	}
	info, err := os.Stat(cmd.Path)
	switch {
	case err != nil:
		return startError(cmd.Path, err)
	case !isExecutable(info, cmd.SysProcAttr.Credential):
		return startError(cmd.Path, syscall.EACCES)
	case lacksInterpreter(cmd.Path):
		return startError(cmd.Path, syscall.ENOEXEC)
	case isMissing(cmd.Dir):
		return fmt.Errorf("exec %s: its directory %s does not exist: create it, or correct dir", cmd.Path, cmd.Dir)
	}
	return missingInterpreter(cmd.Path)
}

// missingInterpreter returns an error if the #! line of a script names an absolute path that does not exist. As for the
// kernel, a carriage return is a part of that path.
func missingInterpreter(path string) error {
	start, _ := regularfile.Read(path, maxLine) // what cannot be read is no script
	line, _, _ := strings.Cut(string(start), "\n")
	rest, isScript := strings.CutPrefix(line, "#!")
	words := strings.FieldsFunc(rest, func(r rune) bool { return r == ' ' || r == '\t' })
	if !isScript || len(words) == 0 || !filepath.IsAbs(words[0]) || !isMissing(words[0]) {
		return nil
	}
	return fmt.Errorf("exec %s: its interpreter %q does not exist: install it, or correct the #! line", path, words[0])
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// CannotStart is [Command.CannotStart] for the program of the check.
func (c *Exec) CannotStart() error { return c.command.CannotStart() }

// IsAbsent reports whether an error of [Command.CannotStart] says that the program is missing or not executable.
func IsAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.EACCES)
}

// isExecutable reports whether the mode of a file lets a user run it. If the user is nil or root, any of its bits will do.
func isExecutable(info fs.FileInfo, user *syscall.Credential) bool {
	const byOwner, byGroup, byOthers fs.FileMode = 0o100, 0o010, 0o001
	owner, bits := info.Sys().(*syscall.Stat_t), byOthers
	switch {
	case user == nil || user.Uid == 0:
		bits = byOwner | byGroup | byOthers
	case user.Uid == owner.Uid:
		bits = byOwner
	case user.Gid == owner.Gid || slices.Contains(user.Groups, owner.Gid):
		bits = byGroup
	}
	return info.Mode().IsRegular() && info.Mode()&bits != 0
}

// lacksInterpreter reports whether a file is text without a #! line.
func lacksInterpreter(path string) bool {
	start, _ := regularfile.Read(path, maxLine) // what cannot be read is no script
	return len(start) > 0 && !bytes.HasPrefix(start, []byte("#!")) && !bytes.Contains(start, []byte{0})
}
