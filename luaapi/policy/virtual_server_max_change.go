package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/args"
)

// defaultChangePeriod is the default of the field within, the period to which the limit of max_change applies.
const defaultChangePeriod = 10 * time.Second

// readMaxChange reads the field max_change, which limits how many servers may leave the rotation within a period. It is
// written as "30%", as 2, or as { "30%", within = "10s" }. The zero result means no limit.
func readMaxChange(f *args.Fields) plan.MaxChange {
	const name = "max_change"
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
		return plan.MaxChange{}
	case *lua.LTable:
		return readMaxChangeTable(f.Sub(name))
	default:
		limit, ok := parseMaxChange(v)
		if !ok {
			f.Mistake(name, wantMaxChange, args.Show(v))
		}
		return limit
	}
}

// wantMaxChange is the format of the error for an invalid amount.
const wantMaxChange = `want a share of the servers in rotation such as "30%%", above 0%% and up to 100%%, ` +
	`or a number of servers from 1 up, got %s`

// readMaxChangeTable reads max_change = { "30%", within = "10s" }.
func readMaxChangeTable(f *args.Fields) plan.MaxChange {
	items := f.List()
	within := f.Duration("within", defaultChangePeriod, time.Second)
	if len(items) != 1 {
		f.Mistake("", `want an amount and optionally a time, as in max_change = { "30%%", within = "10s" }`)
		return plan.MaxChange{}
	}

	amount := items[0]
	limit, ok := parseMaxChange(amount)
	if !ok && amount != lua.LNil {
		f.Mistake("1", wantMaxChange, args.Show(amount))
	}
	limit.Within = within
	return limit
}

// parseMaxChange converts an amount such as "30%" or 2 to a limit with the default period.
func parseMaxChange(amount lua.LValue) (plan.MaxChange, bool) {
	if servers, ok := args.Whole(amount, 1, maxServers); ok {
		return plan.MaxChange{Servers: servers, Within: defaultChangePeriod}, true
	}
	percent, ok := parsePercent(amount)
	return plan.MaxChange{Percent: percent, Within: defaultChangePeriod}, ok
}

// parsePercent returns 30 for "30%". It accepts percentages above 0 and up to 100.
func parsePercent(v lua.LValue) (percent float64, ok bool) {
	text, _ := v.(lua.LString)
	percent, ok = textfmt.ParsePercent(string(text))
	return percent, ok && percent > 0 && percent <= 100
}
