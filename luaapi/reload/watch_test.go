//go:build !mutate

package reload

import (
	"log/slog"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// These tests use inotify, and therefore real time.

func TestChangedFilesAreReloadedWithoutPolling(t *testing.T) {
	t.Parallel()
	s := oneFile.with(files{"lib/more.lua": service(3, 1)})
	s.configure = neverPoll
	b := s.run(t)
	b.awaitTable("1=1")

	b.write("web.lua", service(1, 5))
	b.awaitTable("1=5")

	b.writeInPlace("web.lua", service(2, 7)+"require 'lib.more'")
	b.awaitTable("2=7 3=1")

	b.write("lib/more.lua", service(3, 2))
	b.awaitTable("2=7 3=2")
}

// Configuration management replaces a symbolic link to deploy a new version.
func TestAReplacedSymbolicLinkIsAChange(t *testing.T) {
	t.Parallel()
	b := setup{
		files: files{"v1/web.lua": service(1, 1), "v2/web.lua": service(1, 2)},
		paths: []string{"now/web.lua"},
	}.prepare(t)
	b.link("v1", "now")
	b.start()
	b.awaitTable("1=1")

	b.link("v2", "now")

	b.awaitTable("1=2")
}

// The files of a Kubernetes ConfigMap are links through the link ..data, which is replaced.
func TestAConfigMapIsReloadedAsAWhole(t *testing.T) {
	t.Parallel()
	b := setup{paths: []string{"web.lua"}}.prepare(t)
	deploy := func(version, policy, module string) {
		b.writeAll(files{version + "/web.lua": policy, version + "/farm.lua": module})
		b.link(version, "..data")
	}
	deploy("..v1", "require 'farm'(1)", farm)
	b.link("..data/web.lua", "web.lua")
	b.link("..data/farm.lua", "farm.lua")
	b.start()
	b.awaitTable("1=1")

	deploy("..v2", "require 'farm'(2)", farm)
	b.awaitTable("1=2")

	deploy("..v3", "require 'farm'(2)", edit(farm, "weight = w", "weight = w * 3"))
	b.awaitTable("1=6")

	deploy("..v4", "require 'farm'(4)", farm)
	b.awaitTable("1=4")
	b.awaitNoProblems()
}

// A deployment writes a version of web.lua, such as "v1".
type deployment func(f *folder, version string)

func overwrite(name string) deployment {
	return func(f *folder, version string) { f.writeInPlace(name, version) }
}

func renameIntoPlace(f *folder, version string) {
	f.writeInPlace(".web.lua.swp", version)
	f.rename(".web.lua.swp", "web.lua")
}

func backUpAndWrite(f *folder, version string) {
	f.rename("web.lua", "web.lua~")
	f.writeInPlace("web.lua", version)
}

func switchLink(name string) deployment {
	return func(f *folder, version string) {
		f.writeInPlace(version+"/web.lua", version)
		f.link(version, name)
	}
}

// Each deployment happens twice, because the new target of a link must be watched too.
func TestWatcherNoticesChanges(t *testing.T) {
	servertest.Slow(t)
	t.Parallel()
	type links map[string]string
	configMap := links{"..data": "v0", "web.lua": "..data/web.lua"}
	for name, tt := range map[string]struct {
		watched string
		links   links
		deploy  deployment
	}{
		"written in place":             {"web.lua", nil, overwrite("web.lua")},
		"renamed by an editor":         {"web.lua", nil, renameIntoPlace},
		"renamed and written again":    {"web.lua", nil, backUpAndWrite},
		"a ConfigMap":                  {"web.lua", configMap, switchLink("..data")},
		"the directory of a ConfigMap": {".", configMap, switchLink("..data")},
		"a link to the directory":      {"now/web.lua", links{"now": "v0"}, switchLink("now")},
		"a directory that is a link":   {"now", links{"now": "v0"}, switchLink("now")},
		"a link through another one":   {"here/web.lua", links{"here": "now", "now": "v0"}, switchLink("now")},
		"written through a link":       {"now/web.lua", links{"now": "v0"}, overwrite("v0/web.lua")},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t, files{"v0/web.lua": "v0", "web.lua": "v0"})
			for link, target := range tt.links {
				f.link(target, link)
			}
			w := newWatcher(slog.New(slog.NewTextHandler(t.Output(), nil)), false)
			defer w.close()
			w.setPaths(f.pathsOf(tt.watched))
			awaitSignal(t, w.ready, "the new paths")

			for _, version := range []string{"v1", "v2"} {
				tt.deploy(f, version)

				awaitSignal(t, w.ready, version)
			}
		})
	}
}

func awaitSignal(t *testing.T, s signal, cause string) {
	t.Helper()
	select {
	case <-s:
	case <-time.After(servertest.Patience):
		t.Fatalf("got no signal, want one for %s", cause)
	}
}
