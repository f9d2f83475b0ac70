package simulate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/object"
)

// The object of a director is a [test] that reaches only that director.

// operator is who gives the commands of a test.
const operator = "the test"

// sharedMethods are the methods of t that a director has too.
var sharedMethods = []string{
	"reload", "edit", "restart", "reboot", "run", "add", "close", "reopen", "server", "track", "store", "stored", "ipvsadm",
	"kernel_rejects", "expect", "expect_logged", "expect_problem", "expect_no_problem", "expect_metric",
}

// directorMethods returns the methods that only a director has.
func directorMethods() map[string]func(*lua.LState, *test) int {
	return map[string]func(*lua.LState, *test) int{
		"dies": die, "yields": yield, "recovers": recoverDirector,
		"loses_link":    disconnect("loses_link", func(d *director) *atomic.Bool { return &d.lacksLink }),
		"loses_peer":    disconnect("loses_peer", func(d *director) *atomic.Bool { return &d.lacksPeer }),
		"loses_servers": disconnect("loses_servers", func(d *director) *atomic.Bool { return &d.lacksServers }),
	}
}

func directorClass() object.Class[*test] {
	methods, ofTest := directorMethods(), testMethods()
	for _, name := range sharedMethods {
		methods[name] = ofTest[name]
	}
	return object.Class[*test]{
		Name: "director", Methods: methods, Print: func(t *test) string { return t.only.name },
		Fields: map[string]func(*lua.LState, *test) lua.LValue{
			"name":  func(_ *lua.LState, t *test) lua.LValue { return lua.LString(t.only.name) },
			"state": func(_ *lua.LState, t *test) lua.LValue { return lua.LString(t.only.state()) },
		},
	}
}

// state returns the role of the director in the first vrrp.
func (d *director) state() string {
	switch {
	case d.lacksPower.Load():
		return "dead"
	case slices.Contains(d.masters(), d):
		return vrrp.Master
	}
	return vrrp.Backup
}

// makePair implements t:pair().
func makePair(L *lua.LState, t *test) int {
	if t.policy != "" || t.pair != nil {
		L.RaiseError("t:pair: call it once, before t:load")
	}
	t.site.makePair()
	for name, text := range t.directors[0].files.overrides() {
		t.directors[1].files.saveData(name, text)
	}
	class := directorClass()
	for _, d := range t.directors {
		lb := class.Object(L, &test{t.testState, d})
		t.directorObjects = append(t.directorObjects, lb)
		L.Push(lb)
	}
	return len(t.directors)
}

// findMaster implements t:master().
func findMaster(L *lua.LState, t *test) int {
	const what = "t:master"
	if t.pair == nil {
		L.RaiseError("%s: the test has one director; call t:pair() before t:load", what)
	}
	masters := t.masters()
	if len(masters) != 1 {
		L.RaiseError("%s: %d directors are master after %v; the policy needs a vrrp, and an election needs a t:wait", what, len(masters), t.played())
	}
	L.Push(t.directorObjects[masters[0].index])
	return 1
}

// asDirector returns the director for which a Lua value stands, or nil.
func asDirector(value lua.LValue) *director {
	if data, isObject := value.(*lua.LUserData); isObject {
		if t, isTest := data.Value.(*test); isTest {
			return t.only
		}
	}
	return nil
}

// directorStep runs a step that happens to the director of t, and lets it take effect.
func (t *test) directorStep(L *lua.LState, what string, step func(*director) error) int {
	return t.do(L, what, func() error {
		if t.policy == "" {
			return errNoPolicy
		}
		defer pass(0)
		t.add("test: %s %s", t.only.name, strings.ReplaceAll(what, "_", " its "))
		return step(t.only)
	})
}

func die(L *lua.LState, t *test) int {
	return t.directorStep(L, "dies", func(d *director) error {
		d.powerOff()
		return nil
	})
}

// disconnect returns the method that makes a director lack something.
func disconnect(what string, lack func(*director) *atomic.Bool) func(*lua.LState, *test) int {
	return func(L *lua.LState, t *test) int {
		return t.directorStep(L, what, func(d *director) error {
			lack(d).Store(true)
			d.updateNetwork()
			return nil
		})
	}
}

// yield implements lb:yields([VRRP]), which is luavs yield for one vrrp or for all. It does not wait for the failover.
func yield(L *lua.LState, t *test) int {
	const what = "yields"
	name := object.TextOr(L, 2, what, "")
	return t.directorStep(L, what, func(d *director) error {
		p, err := d.mustRun()
		if err != nil {
			return err
		}
		if name != "" {
			return p.command(request.Command{Do: request.DoYield, Server: name}.From(operator))
		}
		if len(p.VIPs.Status()) == 0 {
			return errors.New("the policy has no vrrp")
		}
		return p.commandVIPs(request.DoYield, func(vrrp.Status) bool { return true })
	})
}

// recoverDirector implements lb:recovers(), which undoes all other methods of a director.
func recoverDirector(L *lua.LState, t *test) int {
	return t.directorStep(L, "recovers", func(d *director) error {
		d.lacksLink.Store(false)
		d.lacksPeer.Store(false)
		d.lacksServers.Store(false)
		d.updateNetwork()
		if d.running() == nil {
			if err := d.start(); err != nil {
				return err
			}
		}
		return d.running().commandVIPs(request.DoResume, func(vip vrrp.Status) bool { return !vip.Yield.Since.IsZero() })
	})
}

// mustRun returns the daemon, or why there is none.
func (d *director) mustRun() (*process, error) {
	if p := d.running(); p != nil {
		return p, nil
	}
	if d.lacksPower.Load() {
		return nil, fmt.Errorf("%s is dead", d.name)
	}
	return nil, errNoPolicy
}

// command does what an operator would with luavs.
func (p *process) command(o request.Submission) error {
	_, err := p.admin.Command(p.ctx, o)
	return err
}

func (p *process) commandVIPs(verb string, isMeant func(vrrp.Status) bool) (err error) {
	for _, vip := range p.VIPs.Status() {
		if isMeant(vip) {
			err = errors.Join(err, p.command(request.Command{Do: verb, Server: vip.Name}.From(operator)))
		}
	}
	return err
}

// secondStart is when lb2 starts. lb1 is master by then, and the odd time gives their checks different phases.
const secondStart = 6713 * time.Millisecond

// startPair starts both directors, and lets [faults.PairStart] pass.
func (s *site) startPair() error {
	began := time.Now()
	for i, d := range s.directors {
		pass(time.Until(began.Add(time.Duration(i) * secondStart)))
		if err := d.start(); err != nil {
			return err
		}
	}
	pass(time.Until(began.Add(faults.PairStart)))
	return nil
}
