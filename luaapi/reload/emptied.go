package reload

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi"
)

// refuseEmptying returns an error if a text file has lost all its text since the last good version, and so leaves a
// virtual server without servers. That is usually the work of a failed export. An empty file of any other format is an
// error anyway. The active version may be nil.
func refuseEmptying(lastGood source, active, next *Policy) error {
	name, isFound := truncatedText(lastGood, next.src)
	if !isFound || !losesAllServers(active, next) {
		return nil
	}
	text := fmt.Sprintf("%s is empty, which would remove the last server of a virtual server; "+
		"if you mean that, write a # comment into the file, or run luavs reload", name)
	return &luaapi.Mistakes{List: []luaapi.Mistake{{File: next.src.path, Text: text}}, Files: next.Files()}
}

// truncatedText compares what two versions have read, because the disk may have changed again since.
func truncatedText(before, after source) (name string, isFound bool) {
	for _, name := range slices.Sorted(maps.Keys(after.files)) {
		isText := strings.EqualFold(filepath.Ext(name), ".txt")
		isEmpty := after.files[name] != nil && isBlank(after.files[name]) // A missing file is nil.
		if isText && isEmpty && !isBlank(before.files[name]) {
			return name, true
		}
	}
	return "", false
}

// isBlank ignores white space, because echo "$(export)" writes a line end even if the export fails.
func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }

// losesAllServers reports whether a virtual server does. A file may also list the virtual servers themselves, so one
// that disappears counts only if all of them do.
//
// A start has no active version, so it assumes that each virtual server had servers. If that was wrong, the retry of the
// rejected file finds out.
func losesAllServers(active, next *Policy) bool {
	after := next.Config().Services
	isEmpty := map[ipvs.ServiceKey]bool{}
	for _, service := range after {
		if !hasServers(service) && !service.Spec.IsMonitor() {
			isEmpty[service.Spec.ServiceKey] = true
		}
	}
	if active == nil {
		return len(isEmpty) > 0 || len(after) == 0
	}
	return slices.ContainsFunc(active.Config().Services, func(service model.Service) bool {
		endsEmpty := isEmpty[service.Spec.ServiceKey] || len(after) == 0
		return endsEmpty && hasServers(service) && !service.Spec.IsMonitor()
	})
}

func hasServers(s model.Service) bool { return len(s.Servers) > 0 || len(s.Sources) > 0 }
