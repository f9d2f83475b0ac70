package luaapi

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks"
	"luavs/checks/secret"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/scripttest"
)

// quiet discards all log messages.
var quiet = slog.New(slog.DiscardHandler)

// load loads a valid policy with the permissions of scripttest.Everything, and closes it when the test ends.
func load(t *testing.T, path, src string, o Options) *Policy {
	t.Helper()
	if o.Log == nil {
		o.Log = quiet
	}
	o.Allow = scripttest.Everything

	policy, err := Load(t.Context(), path, []byte(src), o)
	if err != nil {
		t.Fatalf("loading the policy:\n%v", err)
	}
	t.Cleanup(func() {
		err := policy.Close(context.Background())
		if err != nil {
			t.Errorf("closing the policy: %v", err)
		}
	})
	return policy
}

// loadError loads src as policy.lua, and returns the text of the error. It returns "" for a valid policy.
func loadError(t *testing.T, src string, o Options) string {
	t.Helper()
	o.Log = quiet
	policy, err := Load(t.Context(), "policy.lua", []byte(src), o)
	if err != nil {
		return err.Error()
	}
	policy.Close(t.Context())
	return ""
}

// expectLoadError expects that src is rejected with an error that contains each of the wanted texts.
func expectLoadError(t *testing.T, src string, o Options, wanted ...string) {
	t.Helper()
	got := loadError(t, src, o)
	for _, want := range wanted {
		expectContains(t, "the error of "+src, got, want)
	}
}

// loadMistakes loads a policy that must be rejected, and returns its configuration errors.
func loadMistakes(t *testing.T, path, src string, o Options) *Mistakes {
	t.Helper()
	o.Log = quiet
	policy, err := Load(t.Context(), path, []byte(src), o)
	if err == nil {
		policy.Close(t.Context())
		t.Fatal("the policy was accepted, want an error")
	}
	mistakes, ok := err.(*Mistakes)
	if !ok {
		t.Fatalf("got the error %v of type %T, want a *Mistakes", err, err)
	}
	return mistakes
}

// scriptOutput runs code as a one-off script, and returns the lines that it printed, separated by ", ".
func scriptOutput(t *testing.T, code string) (string, error) {
	var lines []string
	options := Options{
		Log:    quiet,
		Kernel: ipvs.NewMemory(),
		Print:  func(line string) { lines = append(lines, line) },
	}
	err := Exec(t.Context(), "script.lua", []byte(code), options)
	return strings.Join(lines, ", "), err
}

// expectContains reports an error unless got contains want.
func expectContains(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s:\ngot  %q\nwant %q in it", what, got, want)
	}
}

// readFile returns the content of a file. An error ends the test.
func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// writeTestFile writes a file, and creates its directory if necessary. An error ends the test.
func writeTestFile(t testing.TB, path, text string) {
	t.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err != nil {
		t.Fatal(err)
	}
	err = os.WriteFile(path, []byte(text), 0o644)
	if err != nil {
		t.Fatal(err)
	}
}

// glob returns the files that match a pattern. The minimum keeps a test from passing because its files moved.
func glob(t *testing.T, pattern string, minimum int) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < minimum {
		t.Fatalf("%s matches %d files, want at least %d", pattern, len(files), minimum)
	}
	return files
}

// Run this test with LUAVS_GOLDEN=write to update the golden files.
func TestValidPoliciesDeclareWhatTheirGoldenFilesList(t *testing.T) {
	// Secrets appear as keyed hashes, and the golden files were written with the zero key.
	secret.Use(secret.Key{})

	for _, path := range glob(t, "testdata/good/*.lua", 6) {
		name := filepath.Base(path)
		golden := strings.TrimSuffix(path, ".lua") + ".golden"
		t.Run(name, func(t *testing.T) {
			policy := load(t, name, readFile(t, path), Options{})

			got := describeConfig(policy.Config())
			if os.Getenv("LUAVS_GOLDEN") == "write" {
				writeTestFile(t, golden, got)
			}
			if diff := cmp.Diff(readFile(t, golden), got); diff != "" {
				t.Errorf("declarations (-want +got):\n%s", diff)
			}
		})
	}
}

// describeConfig returns a configuration in the format of the golden files, which omits most default values.
func describeConfig(config engine.Config) string {
	var b strings.Builder
	for _, service := range config.Services {
		describeVirtualServer(&b, service)
	}
	if config.ProbesAtOnce > 0 {
		fmt.Fprintf(&b, "probes at once %d\n", config.ProbesAtOnce)
	}
	if config.Isolation != defaultIsolation {
		fmt.Fprintf(&b, "isolation %v\n", config.Isolation)
	}
	for _, job := range config.Jobs {
		fmt.Fprintf(&b, "job %s\n", job.Name)
	}
	return b.String()
}

// describeVirtualServer writes a line for the virtual server, followed by its sources and real servers.
func describeVirtualServer(b *strings.Builder, s engine.Service) {
	fmt.Fprintf(b, "virtual_server %v %q %s", s.Spec.ServiceKey, s.Name, s.Spec.Scheduler)
	if s.Spec.SchedFlags != 0 {
		fmt.Fprintf(b, " flags=%#x", uint32(s.Spec.SchedFlags))
	}
	if s.Spec.Persistence > 0 {
		fmt.Fprintf(b, " persistence=%v %v", s.Spec.Persistence, s.Spec.Netmask)
	}
	if s.Spec.PE != "" {
		fmt.Fprintf(b, " pe=%s", s.Spec.PE)
	}
	if s.Spec.OnePacket {
		fmt.Fprint(b, " one_packet")
	}
	if s.Decider != nil {
		fmt.Fprint(b, " policy")
	}
	if s.Drain > 0 {
		fmt.Fprintf(b, " drain=%v", s.Drain)
	}
	if s.RefuseExisting {
		fmt.Fprint(b, " existing=refuse")
	}
	if s.MaxChange != (engine.MaxChange{}) {
		fmt.Fprintf(b, " max_change=%v", s.MaxChange)
	}
	fmt.Fprintln(b)

	for _, source := range s.Sources {
		fmt.Fprintf(b, "  from %s every=%v timeout=%v", source.ID, source.Every, source.Timeout)
		fmt.Fprintf(b, " allow_empty=%v at_once=%v\n", source.AllowEmpty, source.AtOnce)
	}
	for _, server := range s.Servers {
		describeRealServer(b, server)
	}
}

// describeRealServer writes a line for the real server, followed by its checks.
func describeRealServer(b *strings.Builder, server engine.Server) {
	dest := server.Destination
	fmt.Fprintf(b, "  real_server %v %q %v weight=%d", dest.Addr, server.Name, dest.Forward, dest.Weight)
	if dest.Encapsulation != (ipvs.Encapsulation{}) {
		fmt.Fprintf(b, " tunnel=%+v", dest.Encapsulation)
	}
	if dest.UpperThreshold > 0 {
		fmt.Fprintf(b, " thresholds=%d,%d", dest.LowerThreshold, dest.UpperThreshold)
	}
	if server.SlowStart > 0 {
		fmt.Fprintf(b, " slow_start=%v", server.SlowStart)
	}
	if server.HoldDown.Base > 0 {
		fmt.Fprintf(b, " hold_down=%v", server.HoldDown)
	}
	if server.Drain > 0 {
		fmt.Fprintf(b, " drain=%v", server.Drain)
	}
	if server.Rule != nil {
		fmt.Fprintf(b, " rule=%s", describeRule(server.Rule))
	}
	if server.Combiner != nil {
		fmt.Fprint(b, " combined")
	}
	fmt.Fprintln(b)

	for _, check := range server.Checks {
		describeHealthCheck(b, check)
	}
}

// describeHealthCheck writes a line for the check.
func describeHealthCheck(b *strings.Builder, c engine.Check) {
	schedule := fmt.Sprintf("%T", c.Schedule)
	if every, ok := c.Schedule.(engine.Every); ok {
		schedule = "every " + time.Duration(every).String()
	}
	fmt.Fprintf(b, "    check %s: %s fast=%v timeout=%v", c.ID, schedule, c.Fast, c.Timeout)
	fmt.Fprintf(b, " rise=%d fall=%d", c.Limits.Rise, c.Limits.Fall)
	if c.Limits.Causes != nil {
		fmt.Fprintf(b, " causes=%v", c.Limits.Causes)
	}
	if c.Degraded != (checks.Advice{}) {
		fmt.Fprintf(b, " degraded=%v", c.Degraded)
	}
	hasRareSetting := c.Slow > 0 || c.Jitter > 0 || c.Initial != engine.InitialUnknown
	if hasRareSetting {
		fmt.Fprintf(b, " slow=%v jitter=%v initial=%d", c.Slow, c.Jitter, c.Initial)
	}
	fmt.Fprintln(b)
}

// describeRule returns how many of which checks must pass, with each check as its index: "2 of (0, 1 of (1, 2))".
func describeRule(rule *engine.Rule) string {
	var parts []string
	for _, part := range rule.Parts {
		if part.Rule != nil {
			parts = append(parts, describeRule(part.Rule))
		} else {
			parts = append(parts, fmt.Sprint(part.Check))
		}
	}
	return fmt.Sprintf("%d of (%s)", rule.Least, strings.Join(parts, ", "))
}

// An expectedError is an error that a policy in testdata/bad announces in a comment.
type expectedError struct {
	// line is zero if the error may be reported in any line.
	line int
	text string
}

func (e expectedError) matches(m Mistake) bool {
	isInLine := e.line == 0 || e.line == m.Line
	return isInLine && strings.Contains(m.Text, e.text)
}

// parseExpectedErrors reads the comments of a policy. "-- want: A && B" announces the errors A and B in the line of
// the comment, and "-- want-any: A" announces A in any line.
func parseExpectedErrors(src string) []expectedError {
	var expected []expectedError
	for i, line := range strings.Split(src, "\n") {
		if _, text, ok := strings.Cut(line, "-- want-any: "); ok {
			expected = append(expected, expectedError{text: text})
		}
		if _, texts, ok := strings.Cut(line, "-- want: "); ok {
			for text := range strings.SplitSeq(texts, " && ") {
				expected = append(expected, expectedError{line: i + 1, text: text})
			}
		}
	}
	return expected
}

func TestInvalidPoliciesAreRejectedWithEveryErrorAtItsLine(t *testing.T) {
	for _, path := range glob(t, "testdata/bad/*.lua", 25) {
		name := filepath.Base(path)
		t.Run(name, func(t *testing.T) {
			src := readFile(t, path)

			mistakes := loadMistakes(t, name, src, Options{Allow: scripttest.Everything})

			unmatched := slices.Clone(mistakes.List)
			for _, want := range parseExpectedErrors(src) {
				i := slices.IndexFunc(unmatched, want.matches)
				if i < 0 {
					t.Errorf("line %d: got no error with %q, want one", want.line, want.text)
					continue
				}
				unmatched = slices.Delete(unmatched, i, i+1)
			}
			for _, mistake := range unmatched {
				t.Errorf("unexpected error %v", mistake)
			}
			if t.Failed() {
				t.Logf("all errors:\n%s", mistakes.Excerpts())
			}
		})
	}
}
