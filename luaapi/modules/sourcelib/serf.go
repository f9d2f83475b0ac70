package sourcelib

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

const serfUsage = `source.serf { tags = { role = "web" }, from = "203.0.113.0/24" }`

func readSerf(env *callback.Env, f *args.Fields, s *spec) {
	o := readSerfOptions(f)
	s.readTiming(f, time.Second, 5*time.Second)
	var tags []string
	for name, value := range o.Tags {
		tags = append(tags, " "+name+"="+value)
	}
	slices.Sort(tags)
	s.discovery.ID = "serf " + o.Agent.String() + strings.Join(tags, "")
	s.discovery.Lenient = true
	o.Skipped = func(err error) { env.LogResult(func() string { return s.discovery.ID }, err) }
	serf := discovery.NewSerf(o)
	s.newSource, s.closer = func() model.Source { return serf }, serf

	handlers := map[string]*lua.LFunction{}
	if on := f.Sub("on"); on != nil {
		on.Each(func(name string) {
			if h := on.Func(name); h != nil {
				handlers[name] = h
				env.VM.Hold(h, h)
			}
		})
	}
	if env.Mocks == nil {
		env.DeclareJob(model.Job{Name: s.discovery.ID, Schedule: schedule.Every(time.Second), Run: func(ctx context.Context) {
			serf.Events(ctx, func(e discovery.SerfEvent) { handleSerfEvent(ctx, env, s, e, handlers[e.Name]) })
		}})
	}
}

func readSerfOptions(f *args.Fields) discovery.SerfOptions {
	o := discovery.SerfOptions{Tags: f.StringMap("tags"), Auth: f.String("auth", ""), Insecure: f.Bool("insecure", false)}
	agent := f.String("agent", "127.0.0.1:7373")
	o.Agent, _ = netip.ParseAddrPort(agent)
	if !o.Agent.Addr().IsLoopback() {
		f.Mistake("agent", `want an address on loopback such as "127.0.0.1:7373", because its RPC is not encrypted; got %q`, agent)
	}
	for _, text := range f.Strings("from") {
		network, err := host.ParseNetwork(text)
		o.From = append(o.From, network)
		if err != nil {
			f.Mistake("from", "%v", err)
		}
	}
	if len(o.From) == 0 || len(o.Tags) == 0 {
		f.Mistake("", "want the tags and the network of your servers, as in %s", serfUsage)
	}
	return o
}

func handleSerfEvent(ctx context.Context, env *callback.Env, s *spec, e discovery.SerfEvent, handler *lua.LFunction) {
	var err error
	for _, key := range s.services {
		if e.Name == "pause" || e.Name == "resume" {
			err = errors.Join(err, pauseOrResume(ctx, env, key, s.discovery.ID, e))
		}
	}
	if handler != nil {
		err = errors.Join(err, env.VM.Do(ctx, func(L *lua.LState) error {
			_, err := vm.Call(L, handler, object.View(L, "serf event", e))
			return err
		}))
	}
	env.LogResult(func() string { return "serf event " + e.Name }, err)
}

// pauseOrResume carries out an event for the member that its payload names. Any member can send one, so they
// take out at most half of the servers.
func pauseOrResume(ctx context.Context, env *callback.Env, key ipvs.ServiceKey, origin string, e discovery.SerfEvent) error {
	v, err := env.Handle.View(key)
	if err != nil {
		return err
	}
	named := namedMember(v, origin, e.Payload)
	switch {
	case named == nil: // it may be a server of other directors
		env.Log().Info("serf event names no server of this source; ignoring it",
			"service", v.Name, "event", e.Name, "payload", host.Clip(e.Payload))
		return nil
	case e.Name == "resume":
		return env.Handle.TakeOut(ctx, key, named.Destination.Addr, model.AdminState{Owner: model.OwnerSerf})
	case slices.Contains(named.Owners(), model.OwnerSerf):
		return nil
	case !mayPause(v, named):
		return fmt.Errorf("%s stays in %s: more than half of its servers would be taken out", named.Name, v.Name)
	}
	return env.Handle.TakeOut(ctx, key, named.Destination.Addr, model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerSerf, By: model.BySerf, Why: "paused"})
}

// namedMember returns the server that a payload of the form "NAME" or "NAME IP ROLE" names, or nil. A name may itself
// contain spaces.
func namedMember(v *model.ServiceView, origin, payload string) *model.ServerView {
	names := []string{strings.TrimSpace(payload)}
	if words := strings.Fields(payload); len(words) > 1 {
		// Without the address, this could be a list of names, of which all but one would be ignored in silence.
		if _, err := netip.ParseAddr(words[1]); err == nil {
			names = append(names, words[0])
		}
	}
	for _, srv := range v.Servers {
		if srv.Origin == origin && slices.Contains(names, srv.Name) {
			return srv
		}
	}
	return nil
}

// mayPause reports whether at most half of the servers would be out after a pause. Those that have failed or are
// suspect count as out, unless the pause costs no capacity anyway.
func mayPause(v *model.ServiceView, named *model.ServerView) bool {
	costsCapacity := v.Assess(named.Destination.Addr).Dependable
	out := 1
	for _, srv := range v.Servers {
		a := v.Assess(srv.Destination.Addr)
		isUnwell := a.Failed || a.Suspect
		isMissed := costsCapacity && isUnwell
		countsAsOut := a.KeptOut || isMissed
		if srv != named && countsAsOut {
			out++
		}
	}
	return 2*out <= len(v.Servers)
}
