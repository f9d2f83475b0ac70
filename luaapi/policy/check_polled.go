package policy

import (
	"context"
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/poller"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/modules/checklib"
)

// offerChecksToPoller lets the poller run the protocol checks that need only a bare connection. It must be called after
// the whole file has run. A simulated policy keeps its checks, because only its own module tcp knows the mocks.
func offerChecksToPoller(ctx context.Context, rt *runtime, created []*checkObject, files []*compile.Chunk) error {
	if rt.Mocks != nil || !slices.ContainsFunc(created, (*checkObject).isPlainProtocol) {
		return nil
	}
	return rt.VM.Do(ctx, func(L *lua.LState) error {
		// The probes must call a function that the policy puts in the place of tcp.connect, whenever it does so.
		if hasReplacedConnect(L) || slices.ContainsFunc(files, mayReplaceConnect) {
			return nil
		}
		for _, c := range created {
			if !c.isPlainProtocol() {
				continue
			}
			if err := c.defined.offerToPoller(L); err != nil {
				return fmt.Errorf("preparing %s at %v: %w", c.kind, c.at, err)
			}
		}
		return nil
	})
}

// isPlainProtocol reports whether a check is of one of [checklib.PolledKinds], and needs neither TLS, a PROXY header
// nor a file.
func (c *checkObject) isPlainProtocol() bool {
	d := c.defined
	if d == nil || !d.builtIn || !slices.Contains(checklib.PolledKinds, d.kind) {
		return false
	}
	// A policy that has wrapped check.define may have given a built-in kind another probe.
	if !isLibraryCode(c.script) {
		return false
	}
	tls := d.settings.RawGetString("tls")
	usesTLS := tls != lua.LNil && tls != lua.LString("none")
	return !usesTLS && d.proxy == "" && d.secretFiles == nil
}

func (d *definedCheck) offerToPoller(L *lua.LState) error {
	file, err := compileLibrary("check." + d.kind)
	if err != nil {
		return err
	}
	d.polled, err = checklib.NewPolledCheck(file.Proto(), d.settingsTable(L), d.route)
	return err
}

// hasReplacedConnect reports whether tcp.connect is no longer written in Go.
func hasReplacedConnect(L *lua.LState) bool {
	module, isTable := L.GetGlobal("tcp").(*lua.LTable)
	if !isTable {
		return true
	}
	connect, isFunction := module.RawGetString("connect").(*lua.LFunction)
	return !isFunction || !connect.IsG
}

// mayReplaceConnect reports whether a file does more with the module tcp than read its fields, or can reach it by _G.
func mayReplaceConnect(file *compile.Chunk) bool {
	return slices.ContainsFunc(file.Globals(), func(use compile.Use) bool {
		holdsModule := use.Name == "tcp" && use.Field == ""
		return holdsModule || use.Name == "_G"
	})
}

// NewSession implements [poller.Pollable].
func (c *scriptCheck) NewSession() poller.Session {
	if c.defined == nil || c.defined.polled == nil {
		return nil
	}
	return c.defined.polled.NewSession()
}
