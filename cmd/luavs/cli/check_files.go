package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"luavs/checks/program"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/cluster"
	"luavs/internal/files/ownership"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

// luavs check warns of the files that the daemon will refuse or cannot read, and of secrets that every user can read.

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

// A fileSet has the absolute paths of files and directories, and says of each whether it holds a secret.
type fileSet map[string]bool

func (s fileSet) add(path string, isSecret bool) {
	absolute, err := filepath.Abs(path)
	if path != "" && err == nil {
		s[absolute] = s[absolute] || isSecret
	}
}

// neededFiles returns what the daemon has to read for some policies. The paths are those of the policies and of
// --allow-files, whose directories the daemon opens too. The settings of --share may be nil.
func neededFiles(paths []string, policies []*reload.Policy, flags *cluster.Spec) fileSet {
	all := fileSet{}
	for _, path := range paths {
		all.add(path, false)
	}
	for _, p := range policies {
		all.add(p.Config().Name, false)
		for _, f := range p.Files() {
			all.add(f.Path(), false)
		}
		for _, f := range p.CredentialFiles() {
			all.add(f.Path, f.IsSecret)
		}
		for _, path := range serverLists(p) {
			all.add(path, false)
		}
	}
	if flags != nil {
		all.add(flags.SecretFile, true)
		all.add(flags.PasswordFile.Path, true)
		all.add(flags.TLS.Files.RootCAs, false)
		all.add(flags.TLS.Files.Certificate, false)
		all.add(cmp.Or(flags.TLS.Files.Key, flags.TLS.Files.Certificate), true)
	}
	return all
}

// serverLists returns the files that the sources of a policy read.
func serverLists(p *reload.Policy) (paths []string) {
	for _, service := range p.Config().Services {
		for _, discovery := range service.Sources {
			if source, hasFiles := discovery.Source.(interface{ Files() []string }); hasFiles {
				paths = append(paths, source.Files()...)
			}
		}
	}
	return paths
}

// warnOfAccess warns of secrets that are open to all users, and of files that the daemon's user cannot read. Only root
// can find the latter, and only on a machine that has this user; daemon is nil otherwise.
func warnOfAccess(w io.Writer, daemon *user.User, files fileSet) {
	warn := func(format string, values ...any) {
		fmt.Fprintln(w, terminal.Line("warning: "+fmt.Sprintf(format, values...)))
	}
	paths := slices.Sorted(maps.Keys(files))
	for _, path := range paths {
		if files[path] && isOpenToAll(path) {
			warn("every user can read or change the secret in %s; run chmod o-rw %s", path, textfmt.ShellWord(path))
		}
	}
	if daemon == nil || os.Geteuid() != 0 {
		return
	}
	unreadable, err := unreadableFor(daemon, paths)
	if err != nil {
		warn("cannot find out which files the user %s can read: %v", daemon.Username, err)
	}
	for _, path := range unreadable {
		warn("the user %s cannot read %s; if the daemon runs as that user and needs it at this path, give it access",
			daemon.Username, path)
	}
}

// isOpenToAll reports whether every user can reach a file, and read or write it.
func isOpenToAll(path string) bool {
	const othersReadWrite, othersSearch = 0o006, 0o001
	path, err := filepath.EvalSymlinks(path)
	if err != nil || !hasAnyPermission(path, othersReadWrite) {
		return false
	}
	for path != "/" {
		path = filepath.Dir(path)
		if !hasAnyPermission(path, othersSearch) {
			return false
		}
	}
	return true
}

func hasAnyPermission(path string, bits fs.FileMode) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&bits != 0
}

// unreadableFor returns the paths that a user is not permitted to open. It lets the kernel decide, so that groups,
// access control lists and symbolic links count as they will for the daemon.
func unreadableFor(u *user.User, paths []string) (unreadable []string, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		// The thread is never unlocked, so it exits with the goroutine, and no other code runs with its identity.
		runtime.LockOSThread()
		err = accessFilesAs(u)
		if err == nil {
			unreadable = slices.DeleteFunc(slices.Clone(paths), mayOpen)
		}
	}()
	<-done
	return unreadable, err
}

// mayOpen reports false only if permission is denied. Loading the policy reports other errors.
func mayOpen(path string) bool {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err == nil {
		f.Close()
	}
	return !errors.Is(err, fs.ErrPermission)
}

// accessFilesAs gives the calling thread, and no other, the file permissions of a user.
func accessFilesAs(u *user.User) error {
	groups, err := u.GroupIds()
	if err != nil {
		return err
	}
	var ids []int
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.Atoi(text)
		if err != nil {
			return err
		}
		ids = append(ids, id)
	}
	uid, gids := ids[0], ids[1:]
	return errors.Join(unix.Setgroups(gids), unix.Setfsgid(gids[0]), unix.Setfsuid(uid))
}
