package policy

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/store/identity"
	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/joblib"
)

// A window is the Go value behind the object that window {...} returns. It describes a recurring period, such as a
// weekly maintenance window. It can put servers in maintenance, close virtual servers, run handlers, and restrict when
// checks and notifiers run.
type window struct {
	model.Window

	// at is where the policy declares the window.
	at host.Position

	// identity has the key of its saved phase.
	identity *identity.Declaration
}

func windowClass() *object.Class[*window] {
	return &object.Class[*window]{
		Name: "window",
		Fields: map[string]func(*lua.LState, *window) lua.LValue{
			"name":   func(_ *lua.LState, w *window) lua.LValue { return lua.LString(w.Name) },
			"active": func(_ *lua.LState, w *window) lua.LValue { return lua.LBool(w.IsActive(time.Now())) },
		},
		Print: func(w *window) string { return string(w.Owner()) },
	}
}

// declareWindow implements window {...}.
func (ld *loader) declareWindow(L *lua.LState) int {
	ld.rt.RequireLoading(L, "window")
	if err := ld.rt.Limits.Timers.Take(1); err != nil {
		L.RaiseError("window: %v", err)
	}

	f := args.Optional(L, 1, "window")
	number := len(ld.windows) + 1
	w := &window{at: host.Here(L), Window: model.Window{
		Name:        readOwnerName(f, "name", strconv.Itoa(number)),
		Starts:      readWindowStarts(f),
		Duration:    f.Duration("duration", 0, time.Second),
		Maintenance: f.Strings("maintenance"),
		Close:       f.Bool("close", false),
		Services:    f.Strings("services"),
	}}
	if !f.Has("cron") || !f.Has("duration") {
		f.Mistake("", `a window needs cron and duration, as in window { cron = "0 2 * * 0", duration = "2h" }`)
	}
	w.checkTargets(f)
	if slices.ContainsFunc(ld.windows, func(other *window) bool { return other.Name == w.Name }) {
		f.Mistake("name", "another window is already named %q", w.Name)
	}
	w.identity = ld.rt.Rosters.Declare(ld.undo(), identity.Window, w.declaration(f, number))
	w.Pause = joblib.PauseSwitch{Values: ld.rt.storedValues(), Kind: model.PauseWindow, Name: w.identity.Name, Identity: w.identity.Key}
	ld.rt.readWindowHandlers(f, w)
	ld.hints.add(w.at, settings.CronHint(w.Starts))
	if slices.Contains(w.Maintenance, "*") {
		ld.hints.add(w.at, `maintenance = "*" is no wildcard, and takes out nothing; to close a whole virtual server, use close = true`)
	}
	ld.reporter.finishTable(w.at, f)

	ld.windows = append(ld.windows, w)
	L.Push(ld.rt.objects.windows.Object(L, w))
	return 1
}

// checkTargets reports the fields services, maintenance and close if they do not fit together.
func (w *window) checkTargets(f *args.Fields) {
	switch {
	case f.Has("services") && !f.Has("maintenance") && !f.Has("close"):
		f.Mistake("services", `has no effect without maintenance or close; list the servers, as in maintenance = { "web1" }`)
	case w.Close && f.Has("maintenance"):
		f.Mistake("maintenance", "has no effect with close = true, which takes out all servers; use two windows")
	case w.Close && f.Has("services") && len(w.Services) == 0:
		f.Mistake("services", "is empty; name the virtual servers to close, or leave it out to close all of this file")
	}
}

// declaration describes the window with a number, counted from 1, whose table is f.
func (w *window) declaration(f *args.Fields, number int) identity.Declaration {
	return identity.Declaration{
		Name:       lua.LVAsString(f.Value("name")),
		Trigger:    fmt.Sprintln(f.Value("cron"), f.Value("timezone"), w.Duration, w.Maintenance, w.Services),
		CodeHash:   callback.CodeHashOf(f.Value("enter"), f.Value("leave")),
		Place:      number,
		DefaultKey: w.Name,
		NeedsName:  f.Has("enter") || f.Has("leave"),
		At:         w.at,
	}
}

// readWindowStarts reads the fields cron and timezone, which say when a window begins. If cron is missing or invalid,
// it returns a schedule that is never due.
func readWindowStarts(f *args.Fields) schedule.Schedule {
	line := f.String("cron", "")
	if zone := joblib.ReadZone(f, line); zone != nil {
		line = "CRON_TZ=" + zone.String() + " " + line
	}
	if !f.Has("cron") {
		return schedule.Once{}
	}
	starts, err := settings.ParseCron(line)
	if err != nil {
		f.Mistake("cron", "%v", err)
		return schedule.Once{}
	}
	return starts
}

// validate reports names in the fields services and maintenance that match nothing. It must be called after all
// virtual servers are declared.
func (w *window) validate(r *errorReporter, services []*declaredService) {
	unmatchedServices := slices.Clone(w.Services)
	unmatchedServers := slices.Clone(w.Maintenance)
	for _, d := range services {
		// A Subject matches names and addresses in the same way as the commands of an operator do.
		subject := history.Subject{Service: d.service.Spec.ServiceKey.String(), Name: d.service.Name}
		isUnclosable := w.Close && d.service.Spec.IsMonitor()
		if isUnclosable || !w.Covers(subject.IsService) {
			continue
		}
		unmatchedServices = slices.DeleteFunc(unmatchedServices, subject.IsService)

		// Service discovery may add a server with any name later.
		if len(d.service.Sources) > 0 {
			unmatchedServers = nil
		}
		for _, server := range d.service.Servers {
			subject.Server = server.Name
			subject.Addr = server.Destination.Addr.String()
			unmatchedServers = slices.DeleteFunc(unmatchedServers, subject.IsServer)
		}
	}

	for _, name := range unmatchedServices {
		r.fieldErrorf(w.at, "services", `field "services": this file declares no virtual server %q`, name)
	}
	for _, name := range unmatchedServers {
		advice := ""
		if name == "*" {
			advice = "; to close a whole virtual server, use close = true"
		}
		r.fieldErrorf(w.at, "maintenance", `field "maintenance": no server has the name or address %q%s`, name, advice)
	}
}
