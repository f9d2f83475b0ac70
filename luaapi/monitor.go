package luaapi

import (
	"hash/crc32"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
)

// declareMonitor implements monitor NAME {...}: servers that are checked and shown like those of a virtual server,
// and that the kernel knows nothing of.
func (ld *loader) declareMonitor(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	key := ipvs.MonitorKey(max(1, crc32.ChecksumIEEE([]byte(name))))
	if twin := ld.byKey[key]; twin != nil {
		ld.note(at, nil, "monitor %q is already declared in %s; choose another name", twin.service.Name, twin.at.In(at.File))
	}
	d := &declaredService{at: at}
	d.service.Name, d.service.Spec.ServiceKey = name, key
	undo.SaveEntry(ld.undo(), ld.byKey, key)
	ld.byKey[key] = d
	ld.readMembership(f, d, ipvs.Destination{Weight: 1})
	if f.Has("observe") {
		f.Mistake("observe", "a monitor has no client traffic to observe; set it in a virtual_server")
	}
	ld.noteAll(at, f)
	ld.validateServers(d)
	ld.services = append(ld.services, d)
	return ld.rt.objects.services.Object(L, &virtualServer{rt: ld.rt, key: key})
}
