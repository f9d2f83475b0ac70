package host

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"luavs/checks/program"
	"luavs/internal/files/ownership"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/compile"
)

// Programs are the programs that the operator lets policies start, with exec.run,
// exec.shell and check.exec. The zero Programs allow none.
type Programs struct {
	// Allowed lets policies start programs at all.
	Allowed bool

	// Folders are absolute paths of directories. Policies may only start programs below
	// them; if there are no Folders, all programs.
	Folders []string

	// Users are the users that programs may run as. The first is the default. If there
	// are none, programs run as the daemon's user, or as any user that the policy names.
	Users []string

	// Named receives each program that a policy names, so that luavs check can examine it. It may be nil.
	Named func(program.Command)
}

// AddFolder adds a directory whose programs policies may start. It fails unless the path
// is absolute.
func (p *Programs) AddFolder(folder string) error {
	if !filepath.IsAbs(folder) {
		return fmt.Errorf("%q: want the absolute path of a directory", folder)
	}
	p.Allowed = true
	p.Folders = append(p.Folders, filepath.Clean(folder))
	return nil
}

// maxArguments bounds the arguments of a program, and its environment, in bytes. The
// kernel's own limit is not much higher (execve(2)).
const maxArguments = 1 << 20

// Shell is the program that runs the line of exec.shell.
const Shell = "/bin/sh"

// noPrograms is the message when policies may not start programs.
const noPrograms = "programs are not allowed here: start luavs with --allow-exec, or with --allow-exec=DIR for those in a directory"

// Command reads a program and its arguments from the list part of a table, and its
// settings from the fields. Messages refer to the Lua function as funcName.
func (p Programs) Command(f *args.Fields, funcName string) program.Command {
	command := p.Settings(f)
	command.Args = f.TextItems()
	if size(command.Args) > maxArguments {
		f.Mistake("", "the arguments are longer than %d bytes: give them to the program by stdin", maxArguments)
	}
	if len(command.Args) == 0 {
		f.Mistake("", `no program: %s { "program", "argument", ... }`, funcName)
	}
	p.report(command)
	return command
}

// Settings reads the settings of a program: its directory, input, user and environment.
func (p Programs) Settings(f *args.Fields) program.Command {
	if !p.Allowed {
		f.Mistake("", noPrograms)
	}
	command := program.Command{
		Dir:     f.String("dir", ""),
		Stdin:   []byte(f.String("stdin", "")),
		Folders: p.Folders,
	}
	p.runAs(&command, p.user(f))
	command.OutputLimit = f.Int("output_limit", 0, 1, 16<<20)
	for name, value := range f.StringMap("env") {
		command.Env = append(command.Env, name+"="+value)
	}
	sort.Strings(command.Env)
	if size(command.Env) > maxArguments {
		f.Mistake("env", "is longer than %d bytes", maxArguments)
	}
	return command
}

// size returns the total bytes of several texts.
func size(texts []string) (n int) {
	for _, text := range texts {
		n += len(text)
	}
	return n
}

// isDaemon reports whether a program of this user has the rights of the daemon. An empty name
// stands for the daemon's user.
func isDaemon(name string) bool {
	if name == "" {
		return true
	}
	u, err := user.Lookup(name)
	return err == nil && u.Uid == strconv.Itoa(os.Geteuid())
}

// checkNotWritable returns an error if another user could change a program that runs with the
// rights of the daemon. A missing program is no error here: starting it fails.
func checkNotWritable(path string) error {
	if err := ownership.Check(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// runAs sets the user of a command. An empty name is the default.
func (p Programs) runAs(command *program.Command, name string) {
	command.User = p.orDefaultUser(name)
	if isDaemon(command.User) {
		command.Vet = checkNotWritable
	}
}

// user reads the user that a policy names for a program, which is empty for the default.
func (p Programs) user(f *args.Fields) string {
	name := f.String("user", "")
	if err := p.forbidsUser(name); err != nil {
		f.Mistake("user", "%v", err)
	}
	return name
}

// orDefaultUser replaces an empty name with that of the default user, if there is one.
func (p Programs) orDefaultUser(name string) string {
	if name == "" && len(p.Users) > 0 {
		return p.Users[0]
	}
	return name
}

// forbidsUser returns an error if no program may run as a user. An empty name is the default.
func (p Programs) forbidsUser(name string) error {
	if name == "" || len(p.Users) == 0 || slices.Contains(p.Users, name) {
		return nil
	}
	return fmt.Errorf("programs run as %s here, got %q; start luavs with --exec-user %s", strings.Join(p.Users, " or "), name, name)
}

// forbids returns an error if a program may not run as a user. An empty program is unknown.
func (p Programs) forbids(executable, user string) error {
	if err := p.forbidsUser(user); err != nil || executable == "" {
		return err
	}
	command := program.Command{Args: []string{executable}, User: p.orDefaultUser(user), Folders: p.Folders}
	p.report(command)
	return command.Forbidden()
}

// CannotStart returns why the program that a call names would not start now. It returns nil if the function, such as
// "exec.run", starts no program, or if the code computes the name.
func (p Programs) CannotStart(function string, call compile.ModuleCall) error {
	executable := programOf(function, call)
	if executable == "" {
		return nil
	}
	command := program.Command{Args: []string{executable}, Dir: call.Options["dir"]}
	name, hasUser := call.Options["user"]
	isUserComputed := hasUser && name == ""
	if !isUserComputed {
		p.runAs(&command, name)
	}
	return command.CannotStart()
}

// runsProgram reports whether a function, such as "exec.run", starts a program.
func runsProgram(function string) bool {
	return function == "exec.run" || function == "exec.start" || function == "exec.shell"
}

// programOf returns the program that a call starts, or "" if its text does not say which file that is.
func programOf(function string, call compile.ModuleCall) string {
	_, hasEnv := call.Options["env"]
	mayHaveOwnPath := hasEnv && !strings.Contains(call.Text, "/")
	switch {
	case function == "exec.shell":
		return Shell
	case !runsProgram(function), mayHaveOwnPath:
		return ""
	}
	return call.Text
}

// report passes a program to Named.
func (p Programs) report(command program.Command) {
	if p.Named != nil {
		p.Named(command)
	}
}
