package main

import (
	"errors"
	"os"
	"os/user"

	"luavs/luaapi"
	"luavs/luaapi/host"
)

// nobody is the user that programs run as if the daemon is root and --exec-user is not set.
const nobody = "nobody"

// allow adds the flags for what policies may use on the machine.
func (f *flags) allow() *luaapi.Permissions {
	allowed := &luaapi.Permissions{}
	f.Var(allowExec{&allowed.Programs}, "allow-exec", "let policies start programs; =`DIR` allows only those in this directory (repeatable)")
	f.Func("exec-user", "`user` to run programs as (repeat for others that a policy may choose); nobody if luavs runs as root", func(name string) error {
		if _, err := user.Lookup(name); err != nil {
			return err
		}
		allowed.Programs.Users = append(allowed.Programs.Users, name)
		return nil
	})
	f.Func("allow-files", "let policies read files in this `directory` and below (repeatable)", func(dir string) error {
		if err := checkDir(dir); err != nil {
			return err
		}
		return allowed.AddFolder(dir)
	})
	f.Func("allow-env", "let policies read this environment `variable` (repeatable)", func(name string) error {
		allowed.Env = append(allowed.Env, name)
		return nil
	})
	f.Func("allow-address", "let vrrp and announce use the addresses of this `network`, such as 203.0.113.8/29 (repeatable)", func(text string) error {
		network, err := host.ParseNetwork(text)
		allowed.Networks = append(allowed.Networks, network)
		return err
	})
	return allowed
}

// checkDir returns an error if path is not a directory. Package flag adds the path.
func checkDir(path string) error {
	info, err := os.Stat(path)
	if err == nil && !info.IsDir() {
		return errors.New("it is not a directory")
	}
	return errors.Unwrap(err)
}

// permissions returns what the flags allow. Call it after parsing them.
func permissions(allowed *luaapi.Permissions) luaapi.Permissions {
	p := *allowed
	if len(p.Programs.Users) == 0 && os.Geteuid() == 0 {
		p.Programs.Users = []string{nobody}
	}
	return p
}

// allowExec is the flag --allow-exec[=DIR].
type allowExec struct{ programs *luaapi.Programs }

// IsBoolFlag allows the flag without a value.
func (a allowExec) IsBoolFlag() bool { return true }

// String returns the default: no programs are allowed.
func (a allowExec) String() string { return "" }

// Set allows the programs in a directory, or all programs if the flag has no value.
func (a allowExec) Set(value string) error {
	switch value {
	case "true":
		a.programs.Allowed = true
		return nil
	case "false":
		*a.programs = luaapi.Programs{Users: a.programs.Users}
		return nil
	}
	if err := checkDir(value); err != nil {
		return err
	}
	return a.programs.AddFolder(value)
}
