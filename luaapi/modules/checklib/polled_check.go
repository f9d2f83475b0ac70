package checklib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/connect"
	"luavs/checks/poller"
)

// This file lets the poller run the probes of lib/check. A probe is a coroutine there, which yields when it needs data,
// so a run costs no goroutine, context or timer. CONTRIBUTING.md says what such a probe may use.

// PolledKinds are the checks of the library whose probes can run here.
var PolledKinds = []string{"amqp", "ftp", "imap", "ldap", "memcached", "nntp", "pop3", "redis", "smtp"}

// A PolledCheck is a probe with its settings. It runs no code of its policy, so a run can outlast a reload.
type PolledCheck struct {
	probe    lua.LValue
	settings *lua.LTable
	route    connect.Route
}

// NewPolledCheck returns the check that a file of the library defines. It takes over the table of settings.
func NewPolledCheck(file *lua.FunctionProto, settings *lua.LTable, route connect.Route) (*PolledCheck, error) {
	probe, err := sharedInterpreter().probeOf(file)
	if err != nil {
		return nil, err
	}
	return &PolledCheck{probe: probe, settings: settings, route: route}, nil
}

// NewSession starts a run.
func (c *PolledCheck) NewSession() poller.Session {
	s := idleSessions.Get().(*session)
	s.check = c
	return s
}
