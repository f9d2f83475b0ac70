package cli

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

// nobody is the user that programs run as if the daemon is root and --exec-user is not set.
const nobody = "nobody"

// allowFlags returns the flags for what policies may use on the machine.
func allowFlags(allowed *host.Permissions) []cli.Flag {
	return allowFlagsWith(allowed, refuseAbsent)
}

// An absenceRule decides whether it is an error that this machine lacks a directory or user.
type absenceRule func(what string, cause error) error

func refuseAbsent(_ string, cause error) error { return cause }

// acceptAbsent is for the daemon, which starts anyway and reports a problem.
func acceptAbsent(string, error) error { return nil }

// allowFlagsWith is [allowFlags] with a rule for the directories and users that this machine lacks.
func allowFlagsWith(allowed *host.Permissions, absent absenceRule) []cli.Flag {
	return []cli.Flag{
		allowExecFlag{switchFlag{funcFlag("allow-exec", "let policies run programs; with =DIR, only those in that directory (repeatable)", func(value string) error {
			return allowPrograms(&allowed.Programs, value, absent)
		})}},
		funcFlag("exec-user", "run programs as this `USER`, by default nobody if luavs runs as root (repeat it for other users that policies may choose)", func(name string) error {
			if err := absent.checkUser(name); err != nil {
				return err
			}
			allowed.Programs.Users = append(allowed.Programs.Users, name)
			return nil
		}),
		funcFlag("allow-files", "let policies read files in `DIR` and below (repeatable)", func(dir string) error {
			if err := absent.checkDir(dir); err != nil {
				return err
			}
			return allowed.AddFolder(dir)
		}),
		listFlag("allow-env", &allowed.Env, "let policies read this environment `VARIABLE`"),
		funcFlag("allow-socket", "let policies connect to the Unix socket at `PATH` (repeatable)", allowed.AddSocket),
		funcFlag("allow-address", "let vrrp and announce use VIPs in this `NETWORK`, such as 203.0.113.8/29 (repeatable)", func(text string) error {
			network, err := host.ParseNetwork(text)
			allowed.Networks = append(allowed.Networks, network)
			return err
		}),
		boolFlag("allow-routes", &allowed.Routes, "let vrrp add routes and routing rules"),
	}
}

func (absent absenceRule) checkUser(name string) error {
	_, err := user.Lookup(name)
	if errors.Is(err, user.UnknownUserError(name)) {
		return absent("the user "+name, err)
	}
	return err
}

func (absent absenceRule) checkDir(path string) error {
	err := checkDir(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return absent("the directory "+path, err)
	}
	return err
}

// checkDir returns an error if path is not a directory. The parser adds the path.
func checkDir(path string) error {
	info, err := os.Stat(path)
	if err == nil && !info.IsDir() {
		return errors.New("it is not a directory")
	}
	return errors.Unwrap(err)
}

// permissions returns what the flags allow. Call it after parsing them. Listen is the value of --listen, or empty.
//
// Commands such as luavs try run a policy's code too, and often as root, so they also keep it from the daemon's sockets.
func permissions(p host.Permissions, listen string) host.Permissions {
	p.OwnSockets = api.Sockets(cmp.Or(listen, defaultSocket))
	if len(p.Programs.Users) == 0 && os.Geteuid() == 0 {
		p.Programs.Users = []string{nobody}
	}
	return p
}

// allowExecFlag is --allow-exec[=DIR], the only flag whose value is optional.
type allowExecFlag struct{ switchFlag }

func (f allowExecFlag) String() string { return "--allow-exec[=DIR]\t" + f.Usage }

// allowPrograms allows the programs in a directory, or all programs if the flag has no value.
func allowPrograms(programs *host.Programs, value string, absent absenceRule) error {
	switch value {
	case "true":
		programs.Allowed = true
		return nil
	case "false":
		*programs = host.Programs{Users: programs.Users}
		return nil
	}
	if err := absent.checkDir(value); err != nil {
		return err
	}
	return programs.AddFolder(value)
}

// checkAllowExec refuses "--allow-exec DIR" if DIR holds no policy. The user meant --allow-exec=DIR, but the
// flag without a value would allow every program.
func checkAllowExec(words []string) error {
	for i, word := range words {
		followsFlag := i > 0 && slices.Contains([]string{"--allow-exec", "-allow-exec"}, words[i-1])
		if !followsFlag {
			continue
		}
		looksLikeDir := filepath.IsAbs(word) && !strings.Contains(word, ".lua")
		isDir := checkDir(word) == nil || looksLikeDir
		if isDir && !reload.HasPolicies(word) {
			return usagef("--allow-exec %s would allow every program, and there is no policy in %[1]s; "+
				"write --allow-exec=%[1]s to allow only the programs in it", word)
		}
	}
	return nil
}
