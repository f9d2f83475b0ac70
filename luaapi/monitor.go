package luaapi

import (
	"hash/crc32"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

// monitor implements monitor NAME {...}: servers that are checked and shown like those of a virtual server,
// and that the kernel knows nothing of.
func (ld *loader) monitor(L *lua.LState) int {
	ld.requireLoading(L, "monitor")
	name, _ := L.Get(1).(lua.LString)
	if name == "" || string(name) != checks.OneLine(string(name)) || L.GetTop() > 1 {
		L.RaiseError(`monitor: want a short name on one line and then its table, as in monitor "databases" { ... }`)
	}
	call := &mustUse{at: host.Here(L), text: "monitor " + args.Show(name) + " has no table: write it behind the name"}
	ld.mustUse = append(ld.mustUse, call)
	L.Push(L.NewFunction(func(L *lua.LState) int {
		ld.requireLoading(L, "monitor")
		call.used = true
		L.Push(ld.declareMonitor(L, call.at, string(name), args.Optional(L, 1, "monitor")))
		return 1
	}))
	return 1
}

func (ld *loader) declareMonitor(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	key := ipvs.MonitorKey(max(1, crc32.ChecksumIEEE([]byte(name))))
	if twin := ld.byKey[key]; twin != nil {
		ld.note(at, nil, "monitor %q is already declared in %s; choose another name", twin.service.Name, twin.at.In(at.File))
	}
	d := &declaredService{at: at}
	d.service.Name, d.service.Spec.ServiceKey, ld.byKey[key] = name, key, d
	ld.readMembership(f, d, ipvs.Destination{Weight: 1})
	ld.noteAll(at, f)
	ld.validateServers(d)
	ld.services = append(ld.services, d)
	return ld.rt.objects.services.Object(L, &virtualServer{rt: ld.rt, key: key})
}
