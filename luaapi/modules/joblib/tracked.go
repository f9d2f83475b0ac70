package joblib

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

// Every implements every(INTERVAL, [OPTIONS,] f).
func (s *Scheduler) Every(L *lua.LState) int {
	interval, err := args.Duration(L.Get(1))
	if err == nil && interval < settings.MinInterval {
		err = fmt.Errorf("want %v or longer, got %v", settings.MinInterval, interval)
	}
	if err != nil {
		return s.reject(L, "every", err)
	}
	o := s.readOptions(L, "every", interval)
	// The phase depends on nothing that an edit elsewhere in the file can change.
	phaseName := s.env.PhaseName()
	if o.isOnce {
		// All directors need the same schedule, but may keep the file in different directories.
		phaseName = filepath.Base(phaseName)
	}
	schedule := settings.NewGrid(interval, phaseName)
	if o.zone != nil {
		schedule = settings.NewZonedGrid(interval, o.zone)
	}
	return s.startTracked(L, "every", interval.String(), schedule, o)
}

// Cron implements cron(LINE, [OPTIONS,] f).
func (s *Scheduler) Cron(L *lua.LState) int {
	line, ok := L.Get(1).(lua.LString)
	if !ok {
		return s.reject(L, "cron", fmt.Errorf(`want a line such as "0 3 * * *", got %s`, args.Show(L.Get(1))))
	}
	o := s.readOptions(L, "cron", 0)
	prefix := ""
	if o.zone != nil {
		prefix = "CRON_TZ=" + o.zone.String() + " "
	}
	schedule, err := settings.ParseCron(prefix + string(line))
	if err != nil {
		return s.reject(L, "cron", err)
	}
	s.env.Hint(host.Here(L), settings.CronHint(schedule))
	return s.startTracked(L, "cron", string(line), schedule, o)
}

// startTracked creates a job that operators can list and run.
func (s *Scheduler) startTracked(L *lua.LState, what, when string, schedule schedule.Schedule, o options) int {
	at := host.Here(L)
	s.env.RequireDaemon(L, what)
	f, ok := o.function.(*lua.LFunction)
	if !ok {
		return s.reject(L, what, fmt.Errorf("want a function as the second argument, or after the options, got %s", args.Show(o.function)))
	}
	j := &Job{
		name:     fmt.Sprintf("%s %s at %s", what, cmp.Or(o.name, when), at),
		schedule: schedule, timeout: o.timeout, isNamed: o.name != "", isOnce: o.isOnce,
	}
	when = textfmt.OneLine(what + " " + strings.Join(strings.Fields(when), " "))
	if o.zone != nil {
		when += " in " + o.zone.String()
	}
	// An unnamed job is shown by its line, but identified by its schedule, because edits move lines.
	j.tracking = &model.Tracking{
		ID: cmp.Or(o.name, when), Name: cmp.Or(o.name, filepath.Base(at.String())), When: when, Jitter: o.jitter, CatchUp: o.catchUp,
		Run: func(ctx context.Context) error { return s.run(ctx, j, f) },
	}
	if o.lacksOnce {
		j.tracking.LacksOnceAt = at.String()
	}
	// The ID of a named job is its name, with a number if the policy creates several such jobs.
	j.tracking.Pause = PauseSwitch{Values: s.env.Store.Values(s.env.Name), Kind: model.PauseJob, Identity: func() string { return j.tracking.ID }}
	s.add(L, what, j, f, s.runner(j, f))
	L.Push(s.class.Object(L, j))
	return 1
}
