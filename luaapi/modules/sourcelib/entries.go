package sourcelib

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/stdlib"
)

// readNames reads the fields of a source that say how the host names in its list are resolved.
func readNames(f *args.Fields) discovery.Names {
	return discovery.Names{Family: settings.ReadFamily(f), Resolver: settings.ReadNameServer(f, "resolver")}
}

// readSelection reads the fields of a source that select from its list.
func readSelection(f *args.Fields) discovery.Selection {
	return discovery.Selection{Port: uint16(f.Int("port", 0, 1, math.MaxUint16)), Tags: ReadTags(f).Values()}
}

// readEntries reads a list of servers as the function of source.lua returns it, and skips invalid entries. The
// result refers to no Lua value: resolve it after the VM is unlocked.
func readEntries(L *lua.LState, list lua.LValue) (discovery.Entries, error) {
	return readEntriesWith(L, list, readEntry)
}

// readEntriesWith is readEntries with another function for reading an item.
func readEntriesWith(L *lua.LState, list lua.LValue, read func(lua.LValue) (discovery.Entry, error)) (discovery.Entries, error) {
	t, ok := list.(*lua.LTable)
	if !ok {
		return discovery.Entries{}, fmt.Errorf(`the function returned %s; want a list of servers such as { "192.168.0.1:80" }, or nil and a reason`, args.Show(list))
	}
	f := args.Table(L, t, "source.lua")
	items := f.List()
	entries := discovery.Entries{List: make([]discovery.Entry, 0, len(items))}
	tagBytes := 0
	for i, item := range items {
		entry, err := read(item)
		if err != nil {
			entries.Skip("entry "+strconv.Itoa(i+1), err)
			continue
		}
		// Items can share one table of tags, so the policy's memory limit does not bound their copies.
		tagBytes += len(entry.Tags)
		if tagBytes > model.MaxListedTagBytes {
			return discovery.Entries{}, model.ErrTooManyTags
		}
		entries.List = append(entries.List, entry)
	}
	isHole := func(m args.FieldError) bool { // its entry was skipped
		position, _ := strconv.Atoi(strings.Join(m.Path, "."))
		return 1 <= position && position <= len(items) && items[position-1] == lua.LNil
	}
	return entries, callback.InvalidList(slices.DeleteFunc(f.Done(), isHole))
}

// ReadMembers reads the list that a test gives to a source. Every entry must be valid, and have an address.
func ReadMembers(L *lua.LState, list lua.LValue) ([]model.DynamicServer, error) {
	entries, err := readEntries(L, list)
	if err := errors.Join(err, entries.Strict()); err != nil {
		return nil, err
	}
	var members []model.DynamicServer
	for i, entry := range entries.List {
		if entry.Host != "" {
			return nil, fmt.Errorf("entry %d: want an address, got %q: tests resolve no names", i+1, entry.Host)
		}
		members = append(members, entry.DynamicServer)
	}
	return members, nil
}

// readEntry reads a server of a list: "ADDR:PORT", { "ADDR:PORT", weight = 3 }
// or the same with a field addr, as lists in JSON have it.
func readEntry(item lua.LValue) (discovery.Entry, error) {
	t, ok := item.(*lua.LTable)
	if !ok {
		return readEntryAddr(item)
	}
	f := args.Table(nil, withoutEmptyFields(t), "source.lua")
	addr := f.Value("addr")
	if addr == lua.LNil {
		addr = append(f.List(), lua.LNil)[0]
	}
	name, weight := f.String("name", ""), f.Int("weight", 1, 0, math.MaxInt32)
	port := f.Int("port", 0, 1, math.MaxUint16)
	adminState, err := discovery.ParseState(f.String("state", ""))
	if err != nil {
		f.Mistake("state", "%v", err)
	}
	failing := f.Bool("failing", false) && adminState != ""
	doubt := f.Enum("doubt", "", string(model.DoubtAgent), string(model.DoubtStale))
	lastResort := f.Bool("last_resort", false) && adminState != ""
	tags := ReadTags(f)
	if mistakes := f.Done(); len(mistakes) > 0 {
		return discovery.Entry{}, errors.New(mistakes[0].Text)
	}
	e, err := readEntryAddr(addr)
	e.Name, e.Weight, e.Tags = name, weight, tags
	e.AdminState, e.Failing, e.LastResort = adminState, failing, lastResort
	e.Doubt = model.Doubt(doubt)
	if err != nil || port == 0 {
		return e, err
	}
	if e.Addr.Port() != 0 {
		return e, fmt.Errorf(`field "port": the address %v already has one`, addr)
	}
	e.SetPort(uint16(port))
	return e, nil
}

// withoutEmptyFields returns an entry without the fields that are json.null or "", which the list format treats as absent.
// It copies only an entry that has such a field.
func withoutEmptyFields(entry *lua.LTable) *lua.LTable {
	isEmptyField := func(key, value lua.LValue) bool {
		isEmpty := value == lua.LString("") || stdlib.IsJSONNull(value)
		return isEmpty && key.Type() == lua.LTString
	}
	hasEmptyField := false
	entry.ForEach(func(key, value lua.LValue) { hasEmptyField = hasEmptyField || isEmptyField(key, value) })
	if !hasEmptyField {
		return entry
	}

	kept := &lua.LTable{Metatable: lua.LNil}
	entry.ForEach(func(key, value lua.LValue) {
		if !isEmptyField(key, value) {
			kept.RawSet(key, value)
		}
	})
	return kept
}

func readEntryAddr(v lua.LValue) (discovery.Entry, error) {
	text, ok := v.(lua.LString)
	if !ok {
		return discovery.Entry{}, fmt.Errorf(`want "192.168.0.1:80" or { "192.168.0.1:80", weight = 3 }, got %s`, args.Show(v))
	}
	return discovery.ParseEntry(string(text))
}

// ReadTags reads the field tags.
func ReadTags(f *args.Fields) model.Tags {
	tags, err := discovery.ParseTags(PlainTags(f.Value("tags")))
	if err != nil {
		f.Mistake("tags", "%v", err)
	}
	return tags
}

// PlainTags converts the tags of an entry for [discovery.ParseTags]. A table may have both names and values by name.
func PlainTags(v lua.LValue) any {
	t, ok := v.(*lua.LTable)
	if !ok {
		return plainTag(v)
	}
	values := map[string]any{}
	t.ForEach(func(key, value lua.LValue) {
		if key.Type() == lua.LTNumber && value.Type() == lua.LTString {
			key, value = value, lua.LTrue
		}
		values[key.String()] = plainTag(value)
	})
	return values
}

func plainTag(v lua.LValue) any {
	switch v := v.(type) {
	case lua.LString:
		return string(v)
	case lua.LNumber:
		return float64(v)
	case lua.LBool:
		return bool(v)
	case *lua.LNilType, *lua.LUserData: // such as json.null
		return nil
	}
	return map[string]any{} // no tag can have it
}
