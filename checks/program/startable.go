package program

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"luavs/checks/regularfile"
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
	}
	return nil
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
