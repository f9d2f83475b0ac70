package reload

import (
	"bytes"
	"context"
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
		"if you mean that, write a # comment into the file, or run luavs reload", names[0])
	return &luaapi.Mistakes{List: []luaapi.Mistake{{File: next.src.path, Text: text}}, Files: next.Files()}
}

// warnOfEmptiedModules names the required files that have lost all their text since the last good version. That may be
// the work of a failed generator, but it is also a way to remove a site.
func (s *Set) warnOfEmptiedModules(next *Policy) {
	for _, name := range truncatedFiles(s.lastGood[next.src.path], next.src, ".lua") {
		s.log.Warn("required file has become empty; removing what it declared", "policy", next.src.path, "file", name)
	}
}

// emptiedModules also returns the files that are still empty since an earlier reload, because the automatic one often
// comes just before the operator's.
func (s *Set) emptiedModules(next *Policy) []string {
	names := truncatedFiles(s.lastGood[next.src.path], next.src, ".lua")
	if previous := s.active[next.src.path]; previous != nil {
		names = append(names, previous.emptied...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !next.src.isEmptyFile(name) })
}

// configWithHints returns the declarations of the policy, and a hint for each required file that was emptied.
func (p *Policy) configWithHints() model.Config {
	const advice = " has become empty, so what it declared is gone; restore it, or write a comment into it if you mean that"
	config := p.Config()
	for _, name := range p.emptied {
		config.Hints = append(config.Hints, name+advice)
	}
	return config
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
