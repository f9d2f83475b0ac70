package reload

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy"
)

// emptyingOf says whether a version that is about to become active may take the last servers from a virtual server. A
// postponed request still counts, but not for data that has changed since.
func (s *Set) emptyingOf(next *Policy) config.Emptying {
	active := s.active[next.src.path]
	switch {
	case next.isRequested:
		return config.EmptiedOnRequest
	case hasOtherData(s.lastGood[next.src.path], next.src):
		return config.EmptiedByData
	case active != nil && active.isPostponed():
		return config.EmptiedOnRequest
	}
	return config.EmptiedByCode
}

// hasOtherData reports whether a data file that both versions have read differs between them.
func hasOtherData(before, after source) bool {
	for name, text := range after.files {
		old, wasRead := before.files[name]
		isData := slices.Contains(stdlib.DataFormats, strings.ToLower(filepath.Ext(name)))
		if wasRead && isData && !isSameContent(old, text) {
			return true
		}
	}
	return false
}

// refuseEmptying returns an error if a text file has lost all its text since the last good version, and so leaves a
// virtual server without servers. That is usually the work of a failed export. An empty data file of any other format is
// an error anyway.
func (s *Set) refuseEmptying(ctx context.Context, d *draft, next *Policy) error {
	lastGood := s.lastGood[next.src.path]
	names := truncatedFiles(lastGood, next.src, ".txt")
	previous := s.active[next.src.path]
	if len(names) == 0 || !losesAllServers(previous, next) {
		return nil
	}
	if previous == nil {
		// At a start, only the saved version knows which virtual servers had servers.
		saved, err := s.loadSaved(ctx, d, lastGood)
		if isSlow(err) || !losesAllServers(saved, next) {
			return err
		}
	}
	text := fmt.Sprintf("%s is empty, which would remove the last server of a virtual server; "+
		"if you mean that, run luavs reload", names[0])
	return refusalOf(next, text)
}

// refuseBlankModule returns an error if a required file has lost all its text since the last good version, as it does
// during "generate >file", and after that has failed. A request does not overrule this, because scripts send one anyway.
func (s *Set) refuseBlankModule(next *Policy) error {
	names := truncatedFiles(s.lastGood[next.src.path], next.src, ".lua")
	if len(names) == 0 {
		return nil
	}
	return refusalOf(next, names[0]+" has become empty; restore it, or write a comment into it to remove what it declared")
}

// refusalOf returns the error for a version that has loaded, but must not become active until one of its files changes.
func refusalOf(p *Policy, text string) error {
	return &policy.LoadErrors{List: []policy.LoadError{{File: p.src.path, Text: text}}, Files: p.Files()}
}

// isEmptyFile is false for a file that the version has not read or not found, whose text is nil.
func (s source) isEmptyFile(name string) bool { return s.files[name] != nil && isBlank(s.files[name]) }

// truncatedFiles compares what two versions have read, because the disk may have changed again since.
func truncatedFiles(before, after source, extension string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(after.files)) {
		hasExtension := strings.EqualFold(filepath.Ext(name), extension)
		if hasExtension && after.isEmptyFile(name) && !isBlank(before.files[name]) {
			names = append(names, name)
		}
	}
	return names
}

// isBlank ignores white space, because echo "$(export)" writes a line end even if the export fails.
func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }

// losesAllServers reports whether a virtual server does. A file may also list the virtual servers themselves, so one
// that disappears counts only if all of them do.
//
// If the previous version is nil, each virtual server is assumed to have had servers.
func losesAllServers(previous, next *Policy) bool {
	after := next.Config().Services
	isEmpty := map[ipvs.ServiceKey]bool{}
	for _, service := range after {
		if !hasServers(service) && !service.Spec.IsMonitor() {
			isEmpty[service.Spec.ServiceKey] = true
		}
	}
	if previous == nil {
		return len(isEmpty) > 0 || len(after) == 0
	}
	return slices.ContainsFunc(previous.Config().Services, func(service model.Service) bool {
		endsEmpty := isEmpty[service.Spec.ServiceKey] || len(after) == 0
		return endsEmpty && hasServers(service) && !service.Spec.IsMonitor()
	})
}

func hasServers(s model.Service) bool { return len(s.Servers) > 0 || len(s.Sources) > 0 }
