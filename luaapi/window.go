package luaapi

import (
	"slices"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/jobs"
	"luavs/luaapi/object"
	"luavs/luaapi/settings"
)

// window is the object that window {...} returns.
type window struct {
	model.Window
	at host.Position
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
	w := &window{at: host.Here(L), Window: model.Window{
		Name:        readOwnerName(f, "name", strconv.Itoa(len(ld.windows)+1)),
		Starts:      readWindowStarts(f),
		Duration:    f.Duration("duration", 0, time.Second),
		Maintenance: f.Strings("maintenance"),
		Services:    f.Strings("services"),
	}}
	if !f.Has("cron") || !f.Has("duration") {
		f.Mistake("", `a window needs cron and duration, as in window { cron = "0 2 * * 0", duration = "2h" }`)
	}
	if f.Has("services") && !f.Has("maintenance") {
		f.Mistake("services", `has no effect without maintenance; list the servers, as in maintenance = { "web1" }`)
	}
	if slices.ContainsFunc(ld.windows, func(other *window) bool { return other.Name == w.Name }) {
		f.Mistake("name", "another window is already named %q", w.Name)
	}
	ld.rt.readWindowHandlers(f, w)
	ld.hints.add(w.at, settings.CronHint(w.Starts))
	ld.noteAll(w.at, f)
	ld.windows = append(ld.windows, w)
	L.Push(ld.rt.objects.windows.Object(L, w))
	return 1
}

// readWindowStarts reads cron and timezone. After a mistake, it returns a schedule that is never due.
func readWindowStarts(f *args.Fields) engine.Schedule {
	line := f.String("cron", "")
	if zone := jobs.ReadZone(f, line); zone != nil {
		line = "CRON_TZ=" + zone.String() + " " + line
	}
	if !f.Has("cron") {
		return model.Once{}
	}
	starts, err := settings.ParseCron(line)
	if err != nil {
		f.Mistake("cron", "%v", err)
		return model.Once{}
	}
	return starts
}

// validateWindow notes names that match nothing, once all virtual servers are declared. A source may list
// any server later.
func (ld *loader) validateWindow(w *window) {
	services, servers := slices.Clone(w.Services), slices.Clone(w.Maintenance)
	for _, d := range ld.services {
		subject := journal.Subject{Service: d.service.Spec.ServiceKey.String(), Name: d.service.Name}
		if len(w.Services) > 0 && !slices.ContainsFunc(w.Services, subject.IsService) {
			continue
		}
		services = slices.DeleteFunc(services, subject.IsService)
		if len(d.service.Sources) > 0 {
			servers = nil
		}
		for _, srv := range d.service.Servers {
			subject.Server, subject.Addr = srv.Name, srv.Destination.Addr.String()
			servers = slices.DeleteFunc(servers, subject.IsServer)
		}
	}
	for _, name := range services {
		ld.note(w.at, []string{"services"}, `field "services": this file declares no virtual server %q`, name)
	}
	for _, name := range servers {
		ld.note(w.at, []string{"maintenance"}, `field "maintenance": no server has the name or address %q`, name)
	}
}
