package discovery

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestFile(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"web.json", `["192.168.0.1:80"]`, "192.168.0.1:80*1"},
		{"web.yaml", "- 192.168.0.1:80\n", "192.168.0.1:80*1"},
		{"web.yml", "- 192.168.0.2:80\n", "192.168.0.2:80*1"},
		{"WEB.CSV", "192.168.0.3:80;\n", "192.168.0.3:80*1"},
		{"list", "[]", ""},
		{"bad.json", "{", "! not valid JSON"},
		{"large.json", strings.Repeat(" ", maxSize+1), "! larger than 2097152 bytes"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), tt.name)
			write(t, path, tt.text)

			listed(t, File{path}, tt.want)
		})
	}
}

func TestOnlyARegularFileIsRead(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe.json")
	must(t, syscall.Mkfifo(pipe, 0o644))

	listed(t, File{pipe}, "! not a regular file")
	listed(t, File{dir}, "! not a regular file")
	listed(t, File{filepath.Join(dir, "gone.json")}, "! no such file or directory")
}

func TestTheErrorOfAPrivateFileDoesNotQuoteIt(t *testing.T) {
	file := fileWith(t, `["a secret"]`, Names{})
	file.Open = func(string) (*os.File, error) { return nil, os.ErrPermission }

	listed(t, file, "! not a valid list of servers; to see why")
}

// TestFileChanges changes a list in all ways in which editors and configuration management replace
// files. The engine must notice each change at once, and not after the interval of an hour.
func TestFileChanges(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	for _, version := range []string{"1", "2", "3"} {
		must(t, os.Mkdir(path(version), 0o755))
		write(t, path(version+"/web.json"), `["192.168.0.`+version+`:80"]`)
	}
	link := func(version string) {
		must(t, os.Symlink(version, path("next")))
		must(t, os.Rename(path("next"), path("now")))
	}

	link("1")
	kernel := runService(t, File{path("now/web.json")})
	awaitServer(t, kernel, "at first", "192.168.0.1:80")

	link("2")
	awaitServer(t, kernel, "after a link was swapped", "192.168.0.2:80")

	write(t, path("2/new"), `["192.168.0.4:80"]`)
	must(t, os.Rename(path("2/new"), path("2/web.json")))
	awaitServer(t, kernel, "after another file took its place", "192.168.0.4:80")

	write(t, path("now/web.json"), `["192.168.0.5:80"]`)
	awaitServer(t, kernel, "after it was written in place", "192.168.0.5:80")

	link("3")
	write(t, path("3/web.json"), `["192.168.0.6:80"]`)
	awaitServer(t, kernel, "after both", "192.168.0.6:80")
}

func TestAHungFileFailsInTimeAndIsReadAgainOnlyByANewPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int32
		file := fileWith(t, `["192.168.0.1:80"]`, Names{})
		file.Open = func(path string) (*os.File, error) {
			if reads.Add(1) == 1 {
				time.Sleep(time.Hour)
			}
			return os.Open(path)
		}
		defer time.Sleep(time.Hour) // The hung read must end within the bubble.

		poll := file.List
		for range 3 {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			listing, err := poll(ctx)
			cancel()
			if took := time.Since(began); err == nil || took > time.Second {
				t.Fatalf("got the error %v after %v, want one within 1s", err, took)
			}
			poll = listing.Resume
		}
		if got := reads.Load(); got != 1 {
			t.Errorf("got %d reads, want 1", got)
		}

		// A reload polls anew, because another file system may have replaced the hung one.
		listed(t, file, "192.168.0.1:80*1")
	})
}

// slowFile returns a list with one server, which takes some time to open. Call it in a synctest bubble.
func slowFile(t *testing.T, takes time.Duration) PrivateFile {
	file := fileWith(t, `["192.168.0.1:80"]`, Names{})
	file.Open = func(path string) (*os.File, error) {
		time.Sleep(takes)
		return os.Open(path)
	}
	return file
}

func TestAFileThatIsSlowerThanItsTimeoutStillDeliversItsList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes = 3 * time.Minute
		unwatched := struct{ model.Source }{slowFile(t, takes)} // A watch would wait outside the bubble.
		kernel := runService(t, unwatched)

		time.Sleep(takes + time.Second)

		if table := kernel.String(); !strings.Contains(table, "-r 192.168.0.1:80 ") {
			t.Errorf("the server is missing in:\n%s", table)
		}
	})
}

func TestTheSourcesOfOneFileDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := slowFile(t, time.Second)
		began := time.Now()

		var sources sync.WaitGroup
		for range 10 {
			sources.Go(func() { listed(t, file, "192.168.0.1:80*1") })
		}
		sources.Wait()

		if took := time.Since(began); took != time.Second {
			t.Errorf("they took %v, want 1s", took)
		}
	})
}
