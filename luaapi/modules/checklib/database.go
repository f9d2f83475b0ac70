package checklib

import (
	"math"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/database"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readDatabase reads the fields of check.mysql {...} and check.postgresql {...}.
func readDatabase(f *args.Fields, to Route) database.Settings {
	password, passwordFile := settings.ReadSecret(f, "password")
	set := database.Settings{
		Route:       to.Route,
		Proxy:       settings.ReadProxyProtocol(f),
		User:        f.String("user", ""),
		Password:    password,
		Database:    f.String("database", ""),
		Role:        readRole(f),
		MaxLag:      f.Duration("max_lag", 0, time.Millisecond),
		Query:       f.String("query", ""),
		Column:      readColumn(f),
		TLS:         f.Bool("tls", false),
		TLSSettings: settings.ReadTLSSettings(f),

		PasswordFile: passwordFile,
	}
	readQueryExpectation(f, &set)
	return set
}

// readRole reads role. It also takes "master", which is what Redis calls a primary.
func readRole(f *args.Fields) database.Role {
	switch f.Enum("role", "any", "any", "primary", "replica", "master") {
	case "primary", "master":
		return database.Primary
	case "replica":
		return database.Replica
	}
	return database.AnyRole
}

// readColumn reads the name or the position of a column.
func readColumn(f *args.Fields) string {
	if _, isPosition := f.Value("column").(lua.LNumber); isPosition {
		return strconv.Itoa(f.Int("column", 1, 1, math.MaxUint16))
	}
	return f.String("column", "")
}

// readQueryExpectation reads expect: a string, a number or a boolean, a list of these, or { min, max }.
func readQueryExpectation(f *args.Fields, set *database.Settings) {
	if !f.Has("expect") {
		return
	}
	values := []lua.LValue{f.Value("expect")}
	if values[0].Type() == lua.LTTable {
		table := f.Sub("expect")
		values = table.List()
		set.Min, set.Max = readBound(table, "min"), readBound(table, "max")
		if len(values) == 0 && !table.Has("min") && !table.Has("max") {
			f.Mistake("expect", "want at least one value, or min or max")
		}
	}
	for _, v := range values {
		if !lua.LVCanConvToString(v) && v.Type() != lua.LTBool {
			f.Mistake("expect", "want a string, a number, true or false, or a list of these; got %s", args.Show(v))
		}
		set.Expect = append(set.Expect, v.String())
	}
}

func readMySQL(f *args.Fields, to Route) Probe {
	check, err := database.NewMySQL(readDatabase(f, to))
	return accepted(f, check, err)
}

func readPostgreSQL(f *args.Fields, to Route) Probe {
	check, err := database.NewPostgreSQL(readDatabase(f, to))
	return accepted(f, check, err)
}
