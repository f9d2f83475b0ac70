package sourcelib

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
)

const fileUsage = `source.file { path = "/etc/luavs/web.yaml" }`

func readFile(env *callback.Env, f *args.Fields, s *spec) {
	s.readTiming(f, 10*time.Second, 5*time.Second)
	path := settings.ReadPath(f, "path")
	extensions := []string{".json", ".yaml", ".yml", ".csv"}
	hasUnknownFormat := filepath.IsAbs(path) && !slices.Contains(extensions, strings.ToLower(filepath.Ext(path)))
	if !f.Has("path") || hasUnknownFormat {
		f.Mistake("path", "want a file whose name ends in .json, .yaml, .yml or .csv, got %q", path)
	}
	file := discovery.PrivateFile{File: discovery.File{Path: path}, Open: env.OpenShown, Selection: readSelection(f), Names: readNames(f)}
	s.discovery.ID = "file " + path + file.Selection.String()
	s.discovery.IsFile = true
	s.newSource = func() model.Source { return file }
}
