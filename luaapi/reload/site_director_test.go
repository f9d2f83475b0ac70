//go:build !mutate

package reload

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/store"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// operator is the author of commands.
const operator = "maria"

// A director is one daemon of a site, with its kernel. It reloads only when the test says so.
type director struct {
	*site
	*ipvs.Memory

	// name is the director's index in site.lb.
	name   string
	ip     netip.Addr
	folder *folder

	// These fields are replaced at each start. cancel is nil while the director is stopped.
	set     *Set
	group   *cluster.Group
	cancel  context.CancelFunc
	running sync.WaitGroup

	// tables lists what the kernel was changed to.
	tables []string
}

func (s *site) addDirector() *director {
	number := len(s.lb)
	d := &director{
		site:   s,
		Memory: ipvs.NewMemory(),
		name:   strconv.Itoa(number),
		ip:     netip.AddrFrom4([4]byte{10, 0, 0, byte(2 + number)}),
		folder: newFolder(s, nil),
	}
	d.useSecret("a")
	s.lb = append(s.lb, d)
	return d
}

// useSecret sets the secret of a pair.
func (d *director) useSecret(letter string) {
	must(d, os.WriteFile(d.folder.path("secret"), []byte(strings.Repeat(letter, 32)+"\n"), 0o600))
}

func (d *director) writePolicy(policy string) {
	d.folder.writeInPlace("web.lua", strings.ReplaceAll(policy, "SECRET_FILE", d.folder.path("secret")))
}

// load replaces web.lua, and reloads if the director is running.
func (d *director) load(policy string) {
	d.Helper()
	d.writePolicy(policy)
	if strings.Contains(policy, longLease) {
		d.writeDelay = longLeaseRenewal
	}
	if d.isRunning() {
		must(d, d.reload())
	}
}

func (d *director) reload() error { return d.set.reload(d.Context(), allFiles) }

func (d *director) start() {
	log := slog.New(slog.NewTextHandler(d.Output(), nil)).With("on", d.name)
	store, err := store.Open(d.folder.path("state"), log)
	must(d, err)
	e := control.New(control.Options{Kernel: d, Log: log, Store: store, Simulated: true})
	d.group = cluster.New(cluster.Options{
		Name:    d.name,
		Log:     log,
		History: e.History(),
		Saver:   store.Records("share"),
		Dial:    d.etcd.Dialer(d.name),
		Host:    d.network.Host(d.ip),
	})
	globals := map[string]lua.LGFunction{"probe": d.probe, "did": d.did}
	d.set = New([]string{d.folder.dir}, e, policy.Options{Log: log, Store: store, Group: d.group, Globals: globals})

	ctx, cancel := context.WithCancel(context.Background())
	d.cancel = cancel
	d.running.Go(func() { e.Run(ctx) })

	// As in the daemon, the store outlasts the group, which saves what it hears while it stops.
	saving, stopSaving := context.WithCancel(context.Background())
	d.running.Go(func() { store.Run(saving) })
	d.running.Go(func() {
		d.group.Run(ctx)
		stopSaving()
	})
	must(d, d.set.Start(ctx))
}

func (d *director) isRunning() bool { return d.cancel != nil }

// stop shuts the director down cleanly, if it is running.
func (d *director) stop() {
	if !d.isRunning() {
		return
	}
	d.set.closeAll()
	d.cancel()
	d.running.Wait()
	d.cancel = nil
}

func (d *director) restart() {
	d.stop()
	d.start()
}

// kill stops the director in a way that the others take for a crash.
func (d *director) kill() {
	d.cut(true)
	d.stop()
	d.cut(false)
}

// cut separates the director from etcd and from its peers, or reconnects it.
func (d *director) cut(isCut bool) {
	d.etcd.Cut(d.name, isCut)
	d.network.Cut(d.ip, isCut)
}

func (d *director) deleteState() { must(d, os.RemoveAll(d.folder.path("state"))) }

// command gives a command, which must succeed.
func (d *director) command(o request.Command) []request.Result {
	d.Helper()
	return d.submit(o.From(""))
}

// submit is like command, with a sender.
func (d *director) submit(o request.Submission) []request.Result {
	d.Helper()
	changed, err := d.set.engine.Command(d.Context(), o)
	if err != nil {
		d.Fatalf("director %s has refused %+v: %v", d.name, o, err)
	}
	return changed
}

func commandFor(verb string, server int) request.Submission {
	return request.Command{Do: verb, Server: address(server)}.From(operator)
}

func (d *director) drain(server int)    { d.submit(commandFor(request.DoDrain, server)) }
func (d *director) maintain(server int) { d.submit(commandFor(request.DoMaintenance, server)) }
func (d *director) resume(server int)   { d.submit(commandFor(request.DoResume, server)) }
func (d *director) add(server int)      { d.submit(commandFor(request.DoAdd, server)) }
func (d *director) remove(server int)   { d.submit(commandFor(request.DoRemove, server)) }

func (d *director) setWeight(server, weight int) {
	d.submit(request.Command{Do: request.DoWeight, Server: address(server), Weight: &weight}.From(operator))
}

// probe returns what the function of a check does: whether it has passed, a reason, and a weight or a cause.
func (d *director) probe(L *lua.LState) int {
	result := d.resultOf(d.name + ":" + L.CheckString(1))
	if result == healthy {
		L.Push(lua.LTrue)
		return 1
	}
	isWeight := len(result) == 1
	L.Push(lua.LBool(isWeight))
	L.Push(lua.LString(result))
	L.Push(lua.LString(result))
	return 3
}

func (d *director) did(L *lua.LState) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.actions = append(d.actions, d.name+" "+L.Get(1).String())
	return 0
}

// Apply changes the kernel, and records its new table.
func (d *director) Apply(changes []ipvs.Change) []error {
	errs := d.Memory.Apply(changes)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tables = slices.Compact(append(d.tables, d.table()))
	return errs
}

// takeTables returns the tables that the kernel was changed to since the last call.
func (d *director) takeTables() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	taken := d.tables
	d.tables = nil
	return taken
}

// table returns a text such as "1 2=5": the servers in rotation, with their weights unless those are 1.
func (d *director) table() string {
	var words []string
	table, _ := d.Table()
	for _, entry := range table {
		for _, destination := range entry.Destinations {
			if destination.Weight > 0 {
				word := fmt.Sprintf("%d=%d", destination.Addr.Addr().As4()[3], destination.Weight)
				words = append(words, strings.TrimSuffix(word, "=1"))
			}
		}
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}
