package policy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"regexp"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/connect"
	"luavs/engine/alert/notify"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/internal/files/regularfile"
	"luavs/internal/metrics"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/modules/joblib"
	"luavs/luaapi/modules/rolllib"
	"luavs/luaapi/modules/sourcelib"
	"luavs/luaapi/modules/stdlib"
)

// Options connect a policy to its environment. The zero value is sufficient to find out what a file declares.
type Options struct {
	// Kernel is the IPVS table that the Lua module ipvs reads and changes.
	Kernel host.Kernel

	// ForIPVS is true if the kernel's IPVS will forward the policy's traffic, even if Kernel only simulates it. Settings
	// that need the built-in proxy are then errors.
	ForIPVS bool

	// Started is when the daemon has started. It is zero outside the daemon.
	Started time.Time

	// Log receives the log messages and errors of the policy. If it is nil, [slog.Default] is used.
	Log *slog.Logger

	// Print receives each line that the policy prints, without the newline. If it is nil, the lines go to Log.
	Print func(line string)

	// Metrics receives the metrics of the policy. If it is nil, they are discarded.
	Metrics *metrics.Registry

	// Store keeps the values of the Lua module store. If it is nil, the values last only as long as the policy.
	Store *store.Store

	// VIPs manages the virtual IP addresses that vrrp and announce declare. It is nil outside the daemon.
	VIPs *vrrp.Set

	// Group is the connection to the other directors that share declares. It requires Store, and is nil outside the
	// daemon.
	Group *cluster.Group

	// Share holds the settings of the flag --share, or is nil if the flag was not given.
	Share *cluster.Spec

	// Folder provides the other files that the policy reads. If it is nil, they are read from the policy's directory.
	Folder *regularfile.Folder

	// Following provides the documents of data.follow, and receives new ones.
	Following Following

	// Credentials receives the credential files that the policy declares, and says which of them may be unusable. If it
	// is nil, all must be usable.
	Credentials *settings.Credentials

	// Allow lists the programs, files and environment variables that the policy may use.
	Allow host.Permissions

	// Full is called when an active policy has exceeded its memory limit. The policy has then stopped, and must be
	// loaded again. Full must not block, and may be nil.
	Full func(why error)

	// VM holds the limits of the policy's virtual machine. [Load] and [Exec] overwrite its fields Name, Print,
	// Describe, Strict, Uses and Full.
	VM vm.Options

	// Mocks replaces the network, programs and files with simulations, for policy tests. It is nil in production.
	Mocks *host.Mocks

	// Failed is called when a function of the policy fails with a different error than at its last run. The problem
	// is the kind that the status lists for it. Failed may be called from any goroutine, and may be nil.
	Failed func(problem problem.Name, what string, err error)

	// Globals are additional global functions for the policy.
	Globals map[string]lua.LGFunction
}

// Load runs the policy file with the given path and source, and returns what it declares. Loading has no effect outside
// the returned Policy. Unless ctx is cancelled, an error is a [*LoadErrors] that lists everything that is wrong with the
// file.
func Load(ctx context.Context, path string, src []byte, o Options) (*Policy, error) {
	chunk, err := compile.Parse(path, src)
	if err != nil {
		return nil, explainSyntaxError(path, src, err)
	}

	rt, ld := newRuntime(path, chunk, o)
	rt.Loading.Store(true)
	host.BeginCSVIndex(rt.VM.State())
	if o.Credentials != nil {
		o.Credentials.Bind(rt.VM.State(), ld.undo())
	}
	if err := ld.run(ctx); err != nil {
		return nil, ld.discard(ctx, err)
	}
	rt.Loading.Store(false)
	settings.UnbindCredentials(rt.VM.State())
	host.EndCSVIndex(rt.VM.State())
	ld.undo().Commit()
	p := ld.buildPolicy()
	if o.Mocks != nil && o.Mocks.Simulate != nil {
		p.config = o.Mocks.Simulate(p.config)
	}
	return p, nil
}

// discard releases everything that a failed load has created, and returns the error for the caller of [Load].
func (ld *loader) discard(ctx context.Context, loadErr error) error {
	ld.undo().Abort()
	if err := ld.rt.VM.Close(ctx); err != nil {
		return err
	}
	var mistakes *LoadErrors
	if errors.As(loadErr, &mistakes) {
		mistakes.Files = ld.rt.Folder.Files()
	}
	return loadErr
}

// explainSyntaxError returns the error for a file that is not valid Lua. If the file looks like a keepalived.conf, it
// says so, which is more useful than a list of syntax errors.
func explainSyntaxError(path string, src []byte, err error) error {
	line := keepalivedLine(src)
	if line == 0 {
		return asMistakes(err)
	}
	text := "this is a keepalived.conf, not a policy: convert it with luavs import " + path + " >web.lua"
	return &LoadErrors{List: []LoadError{{File: path, Line: line, Text: text}}}
}

// keepalivedBlock matches the first line of a top-level block in a keepalived.conf, such as "vrrp_instance VI_1 {".
var keepalivedBlock = regexp.MustCompile(
	`(?m)^[ \t]*(virtual_server|virtual_server_group|vrrp_instance|global_defs)([ \t]+[\w.:$ \t]+)?[ \t]*\{`,
)

// keepalivedLine returns the number of the first line that begins a block of a keepalived.conf, or 0 if there is none.
// It also returns 0 if src contains "require", because a policy that requires the module keepalived has such blocks
// too.
func keepalivedLine(src []byte) int {
	match := keepalivedBlock.FindIndex(src)
	if match == nil || bytes.Contains(src, []byte("require")) {
		return 0
	}
	before := src[:match[0]]
	return 1 + bytes.Count(before, []byte("\n"))
}

// Exec runs a script once, and waits for the tasks that it starts. Unlike a policy, a script cannot declare anything,
// and its changes to the kernel apply immediately. The error is a [*LoadErrors] if the source has syntax errors, and
// otherwise the error that the script has raised.
func Exec(ctx context.Context, name string, src []byte, o Options) error {
	chunk, err := compile.Parse(name, src)
	if err != nil {
		return asMistakes(err)
	}

	rt, _ := newRuntime(name, chunk, o)
	rt.Script = true
	if err := rt.VM.RunMain(ctx, chunk.Proto()); err != nil {
		closeErr := rt.VM.Close(context.WithoutCancel(ctx))
		return errors.Join(err, closeErr)
	}
	return rt.tasks.Await(ctx)
}

// newRuntime creates the VM for a compiled file, with all global names defined, and the loader that collects the
// declarations of the file. It does not run the file.
func newRuntime(name string, chunk *compile.Chunk, o Options) (*runtime, *loader) {
	isUsed := usedNames(chunk)
	env := newEnv(name, isUsed, o)
	rt := &runtime{
		Env:       env,
		tasks:     joblib.NewTasks(env),
		sources:   sourcelib.New(env),
		objects:   newObjects(),
		tags:      map[ipvs.ServiceKey]*serviceTags{},
		keeps:     map[ipvs.ServiceKey]model.Reserve{},
		vips:      o.VIPs,
		hasPeers:  o.Share != nil && len(o.Share.Peers) > 0,
		following: o.Following,
		forIPVS:   o.ForIPVS,
		started:   o.Started,
	}
	rt.jobs = joblib.NewScheduler(env, rt.electionName(servicesJob))
	rt.remedies = &remedies{rt: rt, lines: lineCounts{}}
	rt.rolls = rolllib.New(env, rolllib.Policy{Elections: rt.elections, Position: argPosition, Server: rt.serverObject})
	rt.storeReads = host.NewStoreReads(rt.storedValues())
	rt.alerts = alertlib.NewSet(env, rt.electionName(servicesJob))
	ld := newLoader(rt, chunk)
	ld.sharedByFlag = o.Share != nil

	L := rt.VM.State()
	misuse.Watch(L, rt.Log)
	misuse.WatchSurplus(L, signatures(), rt.reportSurplus)
	L.SetFuncs(L.G.Global, o.Globals)
	if o.Mocks != nil {
		rt.useMocks(L, o.Mocks)
	}
	ld.defineGlobals(L, isUsed)
	return rt, ld
}

// newEnv creates the VM and the host of a policy. The VM opens only those of Lua's own modules for which isUsed is
// true.
func newEnv(name string, isUsed func(global string) bool, o Options) *callback.Env {
	log := sync.OnceValue(func() *slog.Logger {
		base := cmp.Or(o.Log, slog.Default())
		limited := host.RateLimited(base.Handler())
		return slog.New(limited).With("policy", name)
	})
	env := &callback.Env{Host: newHost(name, log, o), Failed: o.Failed}

	options := o.VM
	options.Name = name
	options.Strict = true
	options.Uses = isUsed
	options.Describe = stdlib.Describe
	options.Raised = func(L *lua.LState) { host.CSVIndexOf(L).NoteError(L) }
	if o.Mocks != nil && o.Mocks.Witness != nil {
		options.Bug = host.ReportBug
	}
	options.Print = o.Print
	if o.Print == nil {
		options.Print = func(line string) { log().Info(host.Clip(line)) }
	}
	// While the file loads, exceeding the memory limit fails the load, and a replaced policy needs no restart.
	options.Full = func(why error) {
		isActive := !env.Loading.Load() && !env.Handle.Over()
		if isActive && o.Full != nil {
			o.Full(why)
		}
	}
	env.VM = vm.New(options)
	object.ExtendLoops(env.VM.State())
	return env
}

// newHost returns the services that the Lua modules of a policy use, with defaults for the options that are not set.
func newHost(name string, log func() *slog.Logger, o Options) *host.Host {
	h := &host.Host{
		Name:      name,
		Log:       log,
		Kernel:    o.Kernel,
		Allow:     o.Allow,
		Store:     o.Store,
		Mocks:     o.Mocks,
		Metrics:   cmp.Or(o.Metrics, metrics.NewRegistry()),
		Folder:    cmp.Or(o.Folder, regularfile.FolderOf(name)),
		Handle:    &model.Handle{},
		Limits:    host.DefaultLimits(),
		Candidate: cluster.Candidate{Group: o.Group},
		Addrs:     connect.NewMachine().Addrs,
	}
	if o.VIPs != nil {
		h.VIPs = o.VIPs.Status
	}
	if h.Store == nil {
		h.Store = store.Volatile()
	}
	h.Store.Values(name).DeclareRecords(libraryRecordPrefix, remedyRecordPrefix, notify.RecordPrefix)
	return h
}

// run runs the policy file and validates what it has declared. If the file has errors, run returns all of them as a
// [*LoadErrors].
func (ld *loader) run(ctx context.Context) error {
	runErr := ld.rt.VM.RunMain(ctx, ld.files[0].Proto())
	if runErr == nil {
		runErr = ld.declareItems(ctx)
	}
	if errors.Is(runErr, vm.ErrCanceled) {
		return runErr
	}

	runFailed := runErr != nil
	if runFailed {
		ld.reporter.reportRunError(runErr)
	} else {
		// These steps compare declarations with each other, so they need the whole file.
		ld.chooseCoverage()
		connectNotifiers(ld.reporter, ld.notifiers, ld.services)
		for _, w := range ld.windows {
			w.validate(ld.reporter, ld.services)
		}
		ld.validateShare()
	}
	ld.reporter.reportRepeatedFields()
	ld.reportIncomplete(runFailed)
	if err := ld.validateNames(ctx, runFailed); err != nil {
		return err
	}
	if len(ld.mistakes.List) == 0 {
		// Another error may be the reason why a declaration is missing.
		ld.validateHandlers()
	}

	if len(ld.mistakes.List) > 0 {
		ld.mistakes.NoServices = !runFailed && !ld.mayDeclareServices()
		ld.mistakes.sortAndDeduplicate()
		return &ld.mistakes
	}

	ld.hints.inspectNotifiers(&ld.draft)
	ld.hints.inspectQuorumHandlers(&ld.draft)
	traits := ld.hints.inspectObjects()
	for _, d := range ld.services {
		d.service.CodeTraits = traits
	}
	err := offerChecksToPoller(ctx, ld.rt, ld.checks.created, ld.files)
	if err != nil {
		return err
	}
	err = ld.rt.VM.Do(ctx, func(*lua.LState) error {
		ld.rt.jobs.SetRevisions()
		return nil
	})
	if err != nil {
		return err
	}
	return ld.setScriptFingerprints(ctx)
}

// asMistakes converts syntax errors to a [*LoadErrors]. It returns other errors unchanged.
func asMistakes(err error) error {
	var syntaxErrors compile.Errors
	if !errors.As(err, &syntaxErrors) {
		return err
	}
	mistakes := &LoadErrors{}
	for _, e := range syntaxErrors {
		text := e.Message
		if e.Hint != "" {
			text += " (" + e.Hint + ")"
		}
		mistakes.List = append(mistakes.List, LoadError{File: e.File, Line: e.Line, Text: text, excerpt: e.Excerpt})
	}
	return mistakes
}
