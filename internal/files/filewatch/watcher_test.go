package filewatch

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fsnotify/fsnotify"

	"luavs/internal/testkit/servertest"
)

// runWatcher runs a watcher until the test ends. The channel receives each reader that
// it reports to.
func runWatcher(t *testing.T) (*Watcher[string], <-chan string) {
	t.Helper()
	w := New[string](slog.New(slog.NewTextHandler(t.Output(), nil)))
	ctx, stop := context.WithCancel(context.Background())
	reports, ended := make(chan string), make(chan struct{})
	go func() {
		defer close(ended)
		w.Run(ctx, func(r string) {
			select {
			case reports <- r:
			case <-ctx.Done():
			}
		})
	}()
	t.Cleanup(func() { stop(); <-ended })
	return w, reports
}

// awaitReader waits for a report to a reader, and returns the readers of earlier
// reports.
func awaitReader(t *testing.T, reports <-chan string, want string) (before []string) {
	t.Helper()
	for end := time.After(servertest.Patience); ; {
		select {
		case r := <-reports:
			if r == want {
				return before
			}
			before = append(before, r)
		case <-end:
			t.Fatalf("no report to %s", want)
		}
	}
}

// TestChangesAreReported changes a file in many ways. After each step it changes a
// second file, whose report must come after that of the first.
func TestChangesAreReported(t *testing.T) {
	for _, tt := range []struct {
		name, path, before string // before: commands to run first, separated by ;
		steps              string // commands separated by |; each must be reported
	}{
		{"created and removed", "@/mark", "", "touch @/mark|rm @/mark|touch @/mark"},
		{"moved into place", "@/mark", "touch @/new", "mv @/new @/mark|mv @/mark @/old"},
		{"a link whose target appears", "@/mark", "ln there @/mark", "touch @/there|rm @/there"},
		{"a directory that is created later", "@/etc/a/mark", "", "mkdir @/etc|mkdir @/etc/a|touch @/etc/a/mark|rm @/etc"},
		{"a link to a directory is replaced", "@/now/mark", "mkdir @/one; mkdir @/two; touch @/two/mark; ln one @/now; ln two @/next",
			"mv @/next @/now|rm @/two/mark"},
		{"all files of a directory", "@/all/", "mkdir @/all", "touch @/all/a|touch @/all/b|rm @/all/a"},
		{"a linked directory", "@/all/", "mkdir @/one; mkdir @/two; ln one @/all; ln two @/next", "touch @/one/a|mv @/next @/all|touch @/two/a"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := servertest.NewTree(t)
			if tt.before != "" {
				files.Do(strings.Split(tt.before, ";")...)
			}
			w, reports := runWatcher(t)
			w.Follow("reader", []string{files.Path(tt.path)})
			awaitReader(t, reports, "reader")
			for i, step := range strings.Split(tt.steps, "|") {
				after := fmt.Sprint("@/after", i)
				w.Follow(after, []string{files.Path(after)})
				awaitReader(t, reports, after)
				files.Do(step, "touch "+after)
				if !slices.Contains(awaitReader(t, reports, after), "reader") {
					t.Errorf("%s: no report", step)
				}
			}
		})
	}
}

// TestReplacedParentDirectory replaces a directory above the watched one, which the
// kernel does not report. The next rescan must find it and watch the new one.
func TestReplacedParentDirectory(t *testing.T) {
	files := servertest.NewTree(t)
	files.Do("mkdir @/b", "mkdir @/b/c", "touch @/b/c/file", "mkdir @/new", "mkdir @/new/c", "touch @/new/c/file")
	w, reports := runWatcher(t)
	w.Follow("reader", []string{files.Path("@/b/c/file")})
	awaitReader(t, reports, "reader")
	for _, step := range []string{"mv @/b @/old; mv @/new @/b", "mv @/b @/new; mv @/old @/b"} {
		files.Do(strings.Split(step, ";")...)
		w.wake() // rescans now
		awaitReader(t, reports, "reader")
		files.Do("rm @/b/c/file")
		awaitReader(t, reports, "reader")
	}
}

// TestDirectoryIsMovedAndRemoved replaces a watched directory as a deploy does. The old one is gone before its move is
// noticed, which fsnotify reports as an error while it holds its lock.
func TestDirectoryIsMovedAndRemoved(t *testing.T) {
	files := servertest.NewTree(t)
	files.Do("mkdir @/site")
	// Resolving many paths gives fsnotify the time to take its lock first.
	var paths []string
	for i := range 500 {
		paths = append(paths, files.Path(fmt.Sprint("@/site/", i)))
	}
	w, reports := runWatcher(t)
	w.Follow("one", paths)
	awaitReader(t, reports, "one")
	w.Follow("two", paths)
	awaitReader(t, reports, "two")

	// The report to the second reader holds the watcher up, while the events queue up.
	files.Do("touch @/site/0")
	<-reports
	files.Do("touch @/site/1", "mv @/site @/old", "mkdir @/site", "rm @/old")
	<-reports

	awaitReader(t, reports, "one")
	w.Follow("last", []string{files.Path("@/site/last")})
	awaitReader(t, reports, "last")
}

func TestUnrelatedAndForgottenFiles(t *testing.T) {
	files := servertest.NewTree(t)
	w, reports := runWatcher(t)
	for _, r := range []string{"one", "two", "gone"} {
		w.Follow(r, []string{files.Path("@/" + r)})
		awaitReader(t, reports, r)
	}
	w.Forget("gone")
	w.Follow("last", []string{files.Path("@/last")}) // once this is reported, "gone" is forgotten
	awaitReader(t, reports, "last")
	files.Do("touch @/gone", "touch @/other", "touch @/one")
	if before := awaitReader(t, reports, "one"); len(before) > 0 {
		t.Errorf("also reported to %q", before)
	}
}

func TestUnwatchableDirectoryIsLoggedOnce(t *testing.T) {
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer notify.Close()
	var log servertest.LogText
	w := New[string](slog.New(slog.NewTextHandler(&log, nil)))
	for range 3 {
		w.watchOnly(notify, map[string]bool{"/dev/null/folder": true, "/no/such/folder": true})
	}
	if got := log.Take(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "folder=/dev/null/folder") {
		t.Errorf("logged %s", got)
	}
	w.watchOnly(notify, map[string]bool{})
	w.watchOnly(notify, map[string]bool{"/dev/null/folder": true})
	if got := log.Take(); strings.Count(got, "\n") != 1 {
		t.Errorf("logged %q, want it again after it was not wanted", got)
	}
}
