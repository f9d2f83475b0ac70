package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unicode"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// cleanEnv is the environment of every program, before Env of its [Command].
var cleanEnv = []string{
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	"LANG=C",
}

// prepare returns the command, ready to start.
func (c Command) prepare() (*exec.Cmd, error) {
	if err := c.mistakes(); err != nil {
		return nil, err
	}
	env := slices.Concat(cleanEnv, c.Env)
	path, err := lookUp(c.Args[0], env)
	if err != nil {
		return nil, err
	}
	if err := c.checkAllowed(path, env); err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{
		Path:        path,
		Args:        c.Args,
		Env:         env,
		Dir:         c.Dir,
		WaitDelay:   inputGrace,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true}, // a group of its own, and no terminal
	}
	if cmd.Dir == "" {
		cmd.Dir = "/"
	}
	if len(c.Stdin) > 0 {
		cmd.Stdin = strings.NewReader(string(c.Stdin))
	}
	if c.User != "" {
		cmd.SysProcAttr.Credential, err = credential(c.User)
	}
	return cmd, err
}

// mistakes returns what is wrong with the command on any machine.
func (c Command) mistakes() error {
	if len(c.Args) == 0 || c.Args[0] == "" {
		return errors.New("exec: no program: give at least its name")
	}
	if c.hasLineAsName() {
		return fmt.Errorf("exec: the program's name contains a space or =: %w; give each argument as an item of its own, and variables as env", os.ErrNotExist)
	}
	name := c.Args[0]
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		return fmt.Errorf("exec %s: relative path; give an absolute path, or a name in PATH", name)
	}
	if c.Dir != "" && !filepath.IsAbs(c.Dir) {
		return fmt.Errorf("exec %s: directory %s: relative path; give an absolute path", name, c.Dir)
	}
	if c.OutputLimit < 0 {
		return fmt.Errorf("exec %s: output limit %d: want bytes, or 0 for %d", name, c.OutputLimit, check.DefaultLimit)
	}
	for _, text := range slices.Concat(c.Args, c.Env, []string{c.Dir}) {
		if strings.ContainsRune(text, 0) {
			return fmt.Errorf("exec %s: an argument, a variable or the directory contains a zero byte", name)
		}
	}
	return envMistake(name, c.Env)
}

// hasLineAsName reports whether a whole command line, or a variable, may stand in the place of the program. No error quotes such a
// name, because it may include a password.
func (c Command) hasLineAsName() bool {
	looksLikeLine := strings.ContainsFunc(c.Args[0], unicode.IsSpace) || strings.Contains(c.Args[0], "=")
	if !looksLikeLine {
		return false
	}
	path, err := lookUp(c.Args[0], slices.Concat(cleanEnv, c.Env))
	if err == nil {
		_, err = os.Stat(path)
	}
	return err != nil
}

func envMistake(program string, env []string) error {
	for i, item := range env {
		if name, _, ok := strings.Cut(item, "="); !ok || name == "" {
			return fmt.Errorf("exec %s: item %d of the environment: want NAME=value", program, i+1)
		}
	}
	return nil
}

// lookUp returns the path of a program, which has no "..". It searches a name in the PATH that the
// program itself will have.
func lookUp(name string, env []string) (string, error) {
	if filepath.IsAbs(name) {
		return withoutParents(name)
	}
	var path string
	for _, item := range env {
		if value, ok := strings.CutPrefix(item, "PATH="); ok {
			path = value
		}
	}
	for dir := range strings.SplitSeq(path, ":") {
		if !filepath.IsAbs(dir) {
			continue // never run a program that happens to be in the working directory
		}
		if found, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return found, nil
		}
	}
	return "", fmt.Errorf("exec %s: %w in %s: install it, or give its absolute path", name, os.ErrNotExist, path)
}

// Forbidden returns why the program must not run: it is in none of the Folders. It returns nil if the
// program is not installed.
func (c Command) Forbidden() error {
	if len(c.Args) == 0 || len(c.Folders) == 0 || c.hasLineAsName() {
		return nil
	}
	path, err := lookUp(c.Args[0], slices.Concat(cleanEnv, c.Env))
	if err != nil {
		return nil // starting it fails, and says why
	}
	return c.checkFolders(path)
}

// withoutParents returns the path that the kernel takes for one with "..": behind a symbolic link,
// that is the directory above the link's target. So the path that is judged is the one that starts.
func withoutParents(path string) (string, error) {
	if !slices.Contains(strings.Split(path, "/"), "..") {
		return path, nil
	}
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", startError(path, err)
	}
	return resolved, nil
}

// checkAllowed returns why the program at path must not run.
func (c Command) checkAllowed(path string, env []string) error {
	if err := c.checkFolders(path); err != nil || c.Vet == nil {
		return err
	}
	if err := c.vet(path, env, 0); err != nil {
		return fmt.Errorf("exec %s: %w", path, err)
	}
	return nil
}

// checkFolders returns an error if path is in none of the allowed directories. A symbolic link in
// one of them may lead anywhere: write access there decides what policies may start.
func (c Command) checkFolders(path string) error {
	for _, folder := range c.Folders {
		if rel, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(rel) {
			return nil
		}
	}
	if len(c.Folders) == 0 {
		return nil
	}
	return fmt.Errorf("exec %s: programs are allowed in %s only; put it there, or start luavs with --allow-exec for its directory", path, strings.Join(c.Folders, " or "))
}

// startError adds what to do to an error of starting the program at path.
func startError(path string, err error) error {
	text := "check the permissions and limits of the daemon"
	switch {
	case errors.Is(err, os.ErrNotExist) && exists(path):
		text = "its interpreter (the #! line) or its directory does not exist"
	case errors.Is(err, os.ErrNotExist):
		text = "install it, or correct the path"
	case errors.Is(err, syscall.EACCES):
		text = "make it executable (chmod +x) for the user it runs as"
	case errors.Is(err, syscall.ENOEXEC):
		text = "a script needs a first line such as #!/bin/sh"
	case errors.Is(err, syscall.EPERM):
		text = "only root may run a program as another user"
	}
	var errno syscall.Errno
	if errors.As(err, &errno) {
		err = errno
	}
	return fmt.Errorf("exec %s: %w: %s", path, err, text)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// launch starts a command without ambient capabilities. A program inherits those of the
// thread that starts it. The thread itself does not need them: its own rights are
// another set. Kernels before 4.3 have no ambient capabilities.
func launch(cmd *exec.Cmd) error {
	if err := keepDescriptors(); err != nil {
		return fmt.Errorf("exec %s: keep the daemon's open files from it: %w: mount /proc", cmd.Path, err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
	if err != nil && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("exec %s: take the daemon's ambient capabilities from it: %w: check the permissions and limits of the daemon", cmd.Path, err)
	}
	if cmd.SysProcAttr.Credential != nil {
		err = startAsOtherUser(cmd)
	} else {
		err = cmd.Start()
	}
	if err != nil {
		return startError(cmd.Path, err)
	}
	return nil
}

// credential returns a user with the groups that it has after a login.
func credential(name string) (*syscall.Credential, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return nil, fmt.Errorf("exec as user %s: %w", name, err)
	}
	if self := os.Geteuid(); self != 0 && u.Uid == strconv.Itoa(self) {
		return nil, nil
	}
	groups, err := u.GroupIds()
	if err != nil {
		return nil, fmt.Errorf("exec as user %s: groups: %w", name, err)
	}
	var ids []uint32
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("exec as user %s: %w", name, err)
		}
		ids = append(ids, uint32(n))
	}
	return &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[2:]}, nil
}
