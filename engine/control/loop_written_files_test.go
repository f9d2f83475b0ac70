package control

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/engine/pool/membership"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
	"luavs/ipvs"
)

// These tests cross what watches a file with the ways to write it. Package reload does so for the files of a policy.

// fileWriters are the ways to write a file.
var fileWriters = map[string]func(f *watchedFile, text string){
	"mv":             func(f *watchedFile, text string) { f.write(0, text) },
	"cp":             func(f *watchedFile, text string) { f.write(20*time.Millisecond, "", text) },
	"command of 3 s": func(f *watchedFile, text string) { f.write(3*time.Second, "", text) },
	"command of 7 s": func(f *watchedFile, text string) { f.write(7*time.Second, "", text) },
	"quick parts":    func(f *watchedFile, text string) { f.write(70*time.Millisecond, "", text[:len(text)/2], text) },
	"slow parts":     func(f *watchedFile, text string) { f.write(time.Second, text[:len(text)/2], text) },
	"git":            func(f *watchedFile, text string) { f.write(20*time.Millisecond, noFile, "", text) },
	"rm, then later": func(f *watchedFile, text string) { f.write(time.Second, noFile, text) },
}

// A fileReader is something that watches a file.
type fileReader struct {
	// start declares the reader, and returns a function that describes what it currently makes of the file.
	start func(*watchedFile) (view func() string)

	text, otherText string

	// limits names the writers whose unfinished file takes effect.
	limits []string
}

var fileReaders = map[string]fileReader{
	"check.file, present": {
		start: checking(checks.FilePresent, false), text: "on", otherText: noFile,
		limits: []string{"rm, then later"},
	},
	"check.file, number": {
		start: checking(checks.FileNumber, false), text: "10", otherText: "20",
		limits: []string{"command of 7 s", "slow parts", "rm, then later"},
	},
	"tracked file": {
		start: checking(checks.FileNumber, true), text: "10", otherText: "20",
		limits: []string{"command of 7 s", "slow parts", "rm, then later"},
	},
	"source.file": {
		start: listingServers, text: "- 192.168.0.1:80\n- 192.168.0.2:80\n", otherText: "- 192.168.0.3:80\n",
		limits: []string{"slow parts"},
	},
	"file.watch": {
		start: readingInAJob, text: "ab", otherText: "cd",
		limits: []string{"command of 3 s", "command of 7 s", "slow parts", "rm, then later"},
	},
}

func TestWritingTheSameContentAgainChangesNothing(t *testing.T) {
	for readerName, reader := range fileReaders {
		for writerName, write := range fileWriters {
			reader.run(t, readerName+"/"+writerName, func(t *testing.T, f *watchedFile) {
				write(f, reader.text)
				f.pass(time.Second)

				f.expectChange(slices.Contains(reader.limits, writerName))
				if f.history[0] != f.view() {
					t.Errorf("the first state has not returned: %q", f.history)
				}
			})
		}
	}
}

func TestAChangedFileTakesEffectOnceItIsQuiet(t *testing.T) {
	for name, reader := range fileReaders {
		reader.run(t, name, func(_ *testing.T, f *watchedFile) {
			f.write(filewatch.Quiet, reader.otherText)

			f.expectChange(true)
		})
	}
}

func TestEmptiedAndDeletedFilesTakeEffect(t *testing.T) {
	for _, tt := range []struct {
		reader, text string
		after        time.Duration
	}{
		{"check.file, number", "", 5*time.Second + filewatch.Quiet},
		{"check.file, number", noFile, filewatch.Quiet},
		{"tracked file", "", 5*time.Second + filewatch.Quiet},
		{"tracked file", noFile, filewatch.Quiet},
		{"file.watch", "", filewatch.Quiet},
		{"file.watch", noFile, filewatch.Quiet},
	} {
		fileReaders[tt.reader].run(t, tt.reader+"/"+tt.text, func(_ *testing.T, f *watchedFile) {
			f.write(tt.after-viewInterval, tt.text)
			f.expectChange(false)

			f.pass(viewInterval)
			f.expectChange(true)
		})
	}
}

func TestEachRewriteOfATrackedFileHasItsOwnGrace(t *testing.T) {
	fileReaders["tracked file"].run(t, "three times", func(_ *testing.T, f *watchedFile) {
		f.write(3*time.Second, "", "10", "", "10", "", "10")

		f.expectChange(false)
	})
}

func TestAFileThatIsNeverQuietTakesEffect(t *testing.T) {
	const pause = 50 * time.Millisecond
	for _, tt := range []struct {
		reader, text string
		within       time.Duration
	}{
		{"file.watch", "a line", time.Second / 2},
		{"tracked file", "20", time.Second / 2},
		{"tracked file", "no number", 6 * time.Second},
	} {
		fileReaders[tt.reader].run(t, tt.reader+"/"+tt.text, func(_ *testing.T, f *watchedFile) {
			for range tt.within / pause {
				f.write(pause, tt.text)
			}

			f.expectChange(true)
		})
	}
}

func TestARegularRunWaitsForTheWriterToo(t *testing.T) {
	for _, name := range []string{"check.file, present", "file.watch"} {
		reader := fileReaders[name]
		reader.run(t, name, func(_ *testing.T, f *watchedFile) {
			// The gaps in which the file is missing fall on all parts of the schedule.
			for range 30 {
				f.write(90*time.Millisecond, noFile, reader.text)
				f.pass(130 * time.Millisecond)
			}

			f.expectChange(false)
		})
	}
}

// noFile is the content of a file that does not exist.
const noFile = "(deleted)"

// viewInterval is how often a watchedFile records the view of its reader.
const viewInterval = 10 * time.Millisecond

// A watchedFile is a real file with a reader in an engine. It reports its changes itself, because virtual time cannot
// use inotify.
type watchedFile struct {
	t      *testing.T
	path   string
	kernel *ipvs.Memory
	engine *Engine
	loop   *loop
	reader fileDependent

	// history has the results of view, without repetitions.
	view    func() string
	history []string
}

// run runs a subtest in virtual time, once the reader has read its text.
func (r fileReader) run(t *testing.T, name string, test func(*testing.T, *watchedFile)) {
	t.Run(name, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			f := &watchedFile{t: t, path: filepath.Join(t.TempDir(), "file.yaml"), kernel: kernel, engine: e}
			f.store(r.text)
			f.startLoop()
			f.view = r.start(f)
			time.Sleep(10*time.Second + filewatch.Quiet) // The test begins between two regular runs.
			f.record()
			test(t, f)
		})
	})
}

func (f *watchedFile) startLoop() {
	handle := &model.Handle{}
	mustLoad(f.t, f.engine, config.Config{Name: "farm", Handle: handle})
	controller := *handle.To.Load()
	f.loop = controller.(*policyAPI).l
	f.inLoop(func() {
		f.loop.files.watcher = filewatch.New[fileDependent](discardLog)
		f.loop.monitors.WatchFiles = func(m *monitor.Monitor, _ []string) { f.reader = m }
		f.loop.sources.WatchFiles = func(s *membership.Source, _ []string) { f.reader = s }
	})
}

func (f *watchedFile) inLoop(do func()) {
	err := f.loop.doBeforeCycle(f.t.Context(), func() error {
		do()
		return nil
	})
	must(f.t, err)
}

func checking(want checks.FileWant, isTracked bool) func(*watchedFile) func() string {
	return func(f *watchedFile) func() string {
		check := farmCheck(checks.File{Path: f.path, Want: want, Weight: 1})
		check.Tracked = isTracked
		mustLoad(f.t, f.engine, sharingFarm(1, 1, check))
		return func() (view string) {
			f.inLoop(func() {
				m := f.reader.(*monitor.Monitor)
				view = fmt.Sprint(m.State(), m.Result().Outcome, m.Advice())
			})
			return view
		}
	}
}

func listingServers(f *watchedFile) func() string {
	config := sharingFarm(1, 0, model.Check{})
	list := model.Discovery{ID: "file", Source: discovery.File{Path: f.path}, Every: time.Minute, Timeout: time.Second}
	config.Services[0].Sources = []model.Discovery{list}
	mustLoad(f.t, f.engine, config)
	return func() string {
		table, err := f.kernel.Table()
		must(f.t, err)
		return fmt.Sprint(table[0].Destinations)
	}
}

func readingInAJob(f *watchedFile) func() string {
	var seen string
	read := func(context.Context) {
		text, err := os.ReadFile(f.path)
		f.loop.send(func() { seen = fmt.Sprint(string(text), err) })
	}
	job := model.Job{Schedule: schedule.Every(time.Second / 4), Files: []string{f.path}, Run: read}
	f.inLoop(func() { f.reader = f.loop.jobs.Start(job) })
	return func() (view string) {
		f.inLoop(func() { view = seen })
		return view
	}
}

// write gives the file one content after the other, with a pause after each.
func (f *watchedFile) write(pause time.Duration, contents ...string) {
	for _, text := range contents {
		f.store(text)
		f.inLoop(f.reader.FilesChanged)
		f.pass(pause)
	}
}

func (f *watchedFile) store(text string) {
	if text == noFile {
		must(f.t, os.Remove(f.path))
		return
	}
	must(f.t, os.WriteFile(f.path, []byte(text), 0o600))
}

func (f *watchedFile) pass(duration time.Duration) {
	for range duration / viewInterval {
		time.Sleep(viewInterval)
		f.record()
	}
}

func (f *watchedFile) record() {
	synctest.Wait()
	f.history = slices.Compact(append(f.history, f.view()))
}

func (f *watchedFile) expectChange(want bool) {
	f.t.Helper()
	if got := len(f.history) > 1; got != want {
		f.t.Errorf("changed: got %v, want %v; the history is %q", got, want, f.history)
	}
}
