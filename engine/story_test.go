package engine

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"luavs/engine/logtest"
	"luavs/engine/model"
	"luavs/ipvs"
)

// TestStories runs testdata/*.txtar. Each is a story: commands to an engine over a simulated kernel,
// in virtual time. The commands are in story_commands_test.go; the files of an archive are configs,
// and the tables and events that they lead to.
func TestStories(t *testing.T) {
	for name, archive := range stories(t) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newStory(t, archive).run(string(archive.Comment)) })
		})
	}
}

// stories returns testdata/*.txtar by name.
func stories(t *testing.T) map[string]*txtar.Archive {
	t.Helper()
	files, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatalf("no stories: %v", err)
	}
	all := map[string]*txtar.Archive{}
	for _, file := range files {
		archive, err := txtar.ParseFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimSuffix(filepath.Base(file), ".txtar")] = archive
	}
	return all
}

// story is the state of one story.
type story struct {
	t        *testing.T
	files    map[string]string
	kernel   *faultyKernel
	engine   *Engine
	log      logtest.Text
	ctx      context.Context
	end      context.CancelFunc
	ended    chan error
	saved    memoryKeeper
	pages    pagePorts
	compared func(ipvs.Table)           // called when a command has compared the table; nil: nothing
	handle   *model.Handle              // of the config that was loaded last
	keys     map[string]ipvs.ServiceKey // of services, by number, as last loaded

	mu       sync.Mutex // guards what checks, policy functions, sources and observers use
	results  map[string]string
	runs     map[string]int    // of checks, by server
	inFlight map[string]int    // the same, under way
	marks    map[string]uint32 // firewall mark of the last run's check path, by server
	rule     string            // how policy functions decide
	sources  map[string]*storySource
	events   []string
}

func newStory(t *testing.T, archive *txtar.Archive) *story {
	s := &story{
		t:       t,
		files:   map[string]string{},
		kernel:  &faultyKernel{Memory: ipvs.NewMemory()},
		keys:    map[string]ipvs.ServiceKey{},
		results: map[string]string{}, runs: map[string]int{}, inFlight: map[string]int{}, marks: map[string]uint32{},
		sources: map[string]*storySource{}, saved: newMemoryKeeper(),
	}
	s.kernel.before = func(changes []ipvs.Change) {
		if key := s.saved.unknown(changes); key != "" {
			t.Errorf("the kernel is changed before it is on disk that we own %s", key)
		}
	}
	for _, f := range archive.Files {
		s.files[f.Name] = string(f.Data)
	}
	return s
}

func (s *story) run(script string) {
	s.start()
	for n, line := range slices.Collect(strings.Lines(script)) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		command := commands[words[0]]
		if command == nil {
			s.t.Fatalf("line %d: no command %q", n+1, words[0])
		}
		if err := command(s, words[1:]); err != nil {
			s.t.Errorf("line %d: %s: %v", n+1, strings.TrimSpace(line), err)
		}
		synctest.Wait()
	}
	s.stop()
}

// start starts an engine with the saved state.
func (s *story) start() {
	s.ctx, s.end = context.WithCancel(s.t.Context())
	s.engine = New(s.kernel, slog.New(slog.NewTextHandler(io.MultiWriter(&s.log, s.t.Output()), nil)))
	s.engine.UseKeeper(&s.saved)
	s.engine.machine = machineWith("") // and not the addresses of the machine that runs the test
	s.engine.pages.Listen = s.pages.listen
	s.ended = make(chan error, 1)
	go func(e *Engine, ctx context.Context) { s.ended <- e.Run(ctx) }(s.engine, s.ctx)
}

// stop ends the engine, which must leave the table as it is.
func (s *story) stop() {
	before := s.kernel.String()
	s.end()
	if err := <-s.ended; !errors.Is(err, context.Canceled) {
		s.t.Errorf("Run: got %v, want context.Canceled", err)
	}
	if after := s.kernel.String(); after != before {
		s.t.Errorf("the end of Run changed the table (-before +after):\n%s", cmp.Diff(before, after))
	}
}
