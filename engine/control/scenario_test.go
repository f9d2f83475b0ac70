package control

import (
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// TestScenarios runs the archives in testdata/*.txtar. The text at the top of an archive is a script, whose commands
// act on an engine with a simulated kernel and virtual time; see scenarioCommands. The files of the archive are the
// configs that the script loads, and the tables and events that it expects.
func TestScenarios(t *testing.T) {
	for name, archive := range readScenarios(t) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newScenario(t, archive).run() })
		})
	}
}

// readScenarios returns the archives in testdata, by their file names without the extension.
func readScenarios(t *testing.T) map[string]*txtar.Archive {
	t.Helper()
	paths, err := filepath.Glob("testdata/*.txtar")
	must(t, err)
	if len(paths) == 0 {
		t.Fatal("testdata has no scenarios")
	}

	archives := map[string]*txtar.Archive{}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		must(t, err)
		archives[strings.TrimSuffix(filepath.Base(path), ".txtar")] = archive
	}
	return archives
}

// A scenario is the state of one running script. It also serves as the check, the policy function and the observer of
// the configs that it loads, so that commands can control and inspect those.
type scenario struct {
	t      *testing.T
	script string
	files  map[string]string

	// These fields survive the command restart.
	kernel *faultyKernel
	saved  *memorySaver
	boot   string
	pages  pagePorts
	log    servertest.LogText

	// These fields belong to the running engine.
	engine     *Engine
	stopEngine func()

	// handle belongs to the config that was loaded last.
	handle *model.Handle

	// keys has the key of each service that was loaded, by its number. The protocol depends on the config.
	keys map[string]ipvs.ServiceKey

	// onCompare is called whenever the command kernel has found the expected table. It may be nil.
	onCompare func(ipvs.Table)

	// mu guards the fields below it, which the engine's goroutines use as well.
	mu sync.Mutex

	// servers and sources are the simulated ones, by their names in the script.
	servers map[string]*scenarioServer
	sources map[string]*sourceState

	// decideRule holds the arguments of the last command decide.
	decideRule string

	// events has a line for each event since the last command events.
	events []string
}

func newScenario(t *testing.T, archive *txtar.Archive) *scenario {
	s := &scenario{
		t:       t,
		script:  string(archive.Comment),
		files:   map[string]string{},
		kernel:  &faultyKernel{Memory: ipvs.NewMemory()},
		saved:   newMemorySaver(),
		keys:    map[string]ipvs.ServiceKey{},
		servers: map[string]*scenarioServer{},
		sources: map[string]*sourceState{},
	}
	for _, f := range archive.Files {
		s.files[f.Name] = string(f.Data)
	}
	s.kernel.beforeApply = func(changes []ipvs.Change) { s.saved.expectOnDisk(t, changes) }
	return s
}

// run carries out the script. After each command, the engine finishes all the work that needs no time to pass.
func (s *scenario) run() {
	s.start()
	for i, line := range strings.Split(s.script, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		command := scenarioCommands[words[0]]
		if command == nil {
			s.t.Fatalf("line %d: unknown command %q", i+1, words[0])
		}

		err := command(s, words[1:])
		if err != nil {
			s.t.Errorf("line %d: %s: %v", i+1, strings.TrimSpace(line), err)
		}
		synctest.Wait()
		if diff := s.compareOutlines(); diff != "" {
			s.t.Errorf("line %d: the rows of whole services (-) and of outlines (+) differ:\n%s", i+1, diff)
		}
	}
	s.stop()
}

// start starts an engine with the saved state.
func (s *scenario) start() {
	output := io.MultiWriter(&s.log, s.t.Output())
	s.engine = New(Options{Kernel: s.kernel, Log: slog.New(slog.NewTextHandler(output, nil)), Services: s.saved, Boot: s.boot})
	s.engine.machine = machineWith("")
	s.engine.pages.Listen = s.pages.listen
	s.stopEngine = startEngine(s.t, s.engine)
}

// stop stops the engine, which must leave the table as it is, so that clients are still served.
func (s *scenario) stop() {
	before := s.kernel.String()

	s.stopEngine()

	if diff := cmp.Diff(before, s.kernel.String()); diff != "" {
		s.t.Errorf("stopping the engine changed the table (-before +after):\n%s", diff)
	}
}
