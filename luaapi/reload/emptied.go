package reload

import (
	"fmt"
	"path/filepath"
	"slices"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi"
)

// refuseEmptying returns an error if a changed data file leaves a virtual server without servers, because that is
// usually the work of a failed export. The active version may be nil.
func refuseEmptying(active, next *Policy) error {
	if active == nil {
		return nil
	}
	changed := changedDataFiles(active, next)
	emptied := emptiedServices(active.Config(), next.Config())
	if len(changed) == 0 || len(emptied) == 0 {
		return nil
	}
	text := fmt.Sprintf("the change to %s would remove the last server of virtual server %s; if you mean that, run luavs reload",
		check.ShortList(changed, 1, ", "), check.ShortList(emptied, 1, ", "))
	return &luaapi.Mistakes{List: []luaapi.Mistake{{File: next.src.path, Text: text}}, Files: next.Files()}
}

// changedDataFiles compares what two versions have read, because the disk may have changed again since.
func changedDataFiles(active, next *Policy) (paths []string) {
	before := active.Files()
	for _, file := range next.Files() {
		isCode := filepath.Ext(file.Path()) == ".lua"
		if !isCode && slices.ContainsFunc(before, file.IsOtherVersionOf) {
			paths = append(paths, file.Path())
		}
	}
	return paths
}

// emptiedServices names the virtual servers that lose all servers. A file may also list the virtual servers themselves,
// so one that disappears counts only if all of them do.
func emptiedServices(active, next model.Config) (names []string) {
	isEmpty := map[ipvs.ServiceKey]bool{}
	for _, service := range next.Services {
		isEmpty[service.Spec.ServiceKey] = !hasServers(service)
	}
	for _, service := range active.Services {
		endsEmpty := isEmpty[service.Spec.ServiceKey] || len(next.Services) == 0
		if endsEmpty && hasServers(service) && !service.Spec.IsMonitor() {
			names = append(names, service.Name)
		}
	}
	return names
}

func hasServers(s model.Service) bool { return len(s.Servers) > 0 || len(s.Sources) > 0 }
