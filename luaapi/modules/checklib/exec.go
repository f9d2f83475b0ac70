package checklib

import (
	"luavs/checks/program"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// readExec reads check.exec { "prog", "arg", ... }.
func readExec(f *args.Fields, programs host.Programs) Probe {
	command := programs.Command(f, "check.exec")
	convention := program.Convention(f.Enum("convention", "keepalived", "keepalived", "ldirectord", "haproxy"))
	if convention == "keepalived" {
		convention = program.KeepalivedConvention
	}
	weight := program.WeightSource(f.Enum("weight_from", "", "exit", "output"))
	if len(command.Args) == 0 {
		return nil // Command noted it
	}
	exec, err := program.NewExec(command, convention, weight)
	if err != nil {
		f.Mistake("", "%v", err)
		return nil
	}
	if err := command.Forbidden(); err != nil {
		f.Mistake("1", "%v", err)
	}
	return exec
}
