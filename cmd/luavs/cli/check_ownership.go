package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/user"
	"slices"
	"strconv"

	"luavs/checks/program"
	"luavs/cmd/luavs/terminal"
	"luavs/internal/files/ownership"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

// An ownershipReview finds the files that the daemon will refuse because other users can change them. They are
// warnings and not errors, because policies are also checked in a working copy.
type ownershipReview struct {
	daemon       *user.User // of the systemd unit; nil if this machine lacks it
	hasExecUsers bool       // --exec-user is set or implied
	programs     []program.Command
}

// newOwnershipReview predicts the daemon that runs as a user. If this machine lacks that user, it predicts a daemon
// with the privileges of this process.
func newOwnershipReview(daemonUser string, flags host.Permissions) *ownershipReview {
	daemon, _ := user.Lookup(daemonUser)
	if daemon == nil {
		flags = permissions(flags, "") // a daemon that is root runs programs as nobody
	}
	return &ownershipReview{daemon: daemon, hasExecUsers: len(flags.Programs.Users) > 0}
}

// addProgram notes a program that a policy names, if it may run with the privileges of the daemon.
func (r *ownershipReview) addProgram(c program.Command) {
	isDaemonUser := r.daemon != nil && c.User == r.daemon.Username
	if !r.hasExecUsers || c.User == "root" || isDaemonUser {
		r.programs = append(r.programs, c)
	}
}

// print warns of the refused files of the policies, and of the refused programs.
func (r *ownershipReview) print(w io.Writer, policies []*reload.Policy) {
	var files []string
	for _, p := range policies {
		files = append(files, p.Config().Name)
		for _, f := range p.Files() {
			files = append(files, f.Path())
		}
	}
	r.warn(w, "load %s", files)
	r.warn(w, "run %s as its own user", r.programFiles())
}

// programFiles returns the paths of the programs that are installed, and of their interpreters.
func (r *ownershipReview) programFiles() (paths []string) {
	for _, c := range r.programs {
		c.Vet = func(path string) error {
			paths = append(paths, path)
			return nil
		}
		c.CannotStart() // it passes each file to Vet; its other objections are hints
	}
	return paths
}

// warn prints a line for each refused file. The action is a format for its path.
func (r *ownershipReview) warn(w io.Writer, action string, paths []string) {
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		err := r.refusal(path)
		isOutOfSight := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
		if err != nil && !isOutOfSight {
			fmt.Fprintln(w, terminal.Line(fmt.Sprintf("warning: the daemon will refuse to "+action+": %v", path, err)))
		}
	}
}

// refusal returns why the daemon will refuse a file, or nil.
func (r *ownershipReview) refusal(path string) error {
	if r.daemon == nil {
		return ownership.Check(path)
	}
	uid, err := strconv.ParseUint(r.daemon.Uid, 10, 32)
	if err != nil {
		return err
	}
	return ownership.CheckFor(path, uint32(uid))
}
