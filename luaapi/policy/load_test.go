package policy_test

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/metrics"
	"luavs/internal/secret"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/policy"
)

// loadMistakes loads a policy that must be rejected, and returns its configuration errors.
func loadMistakes(t *testing.T, path, src string, o policy.Options) *policy.LoadErrors {
	t.Helper()
	o.Log = policytest.DiscardLog
	source, err := policy.Load(t.Context(), path, []byte(src), o)
	if err == nil {
		source.Close(t.Context())
		t.Fatal("the policy was accepted, want an error")
	}
	mistakes, ok := err.(*policy.LoadErrors)
	if !ok {
		t.Fatalf("got the error %v of type %T, want a *Mistakes", err, err)
	}
	return mistakes
}

// Run this test with LUAVS_GOLDEN=write to update the golden files.
func TestValidPoliciesDeclareWhatTheirGoldenFilesList(t *testing.T) {
	// Secrets appear as keyed hashes, and the golden files were written with the zero key.
	secret.Use(secret.Key{})

	for _, path := range policytest.Glob(t, "testdata/good/*.lua", 6) {
		name := filepath.Base(path)
		golden := strings.TrimSuffix(path, ".lua") + ".golden"
		t.Run(name, func(t *testing.T) {
			policy := policytest.Load(t, name, policytest.ReadFile(t, path), policy.Options{})

			got := describeConfig(policy.Config())
			if os.Getenv("LUAVS_GOLDEN") == "write" {
				policytest.WriteFile(t, golden, got)
			}
			if diff := cmp.Diff(policytest.ReadFile(t, golden), got); diff != "" {
				t.Errorf("declarations (-want +got):\n%s", diff)
			}
		})
	}
}

// describeConfig returns a configuration in the format of the golden files, which omits most default values.
func describeConfig(config config.Config) string {
	var b strings.Builder
	for _, service := range config.Services {
		describeVirtualServer(&b, service)
	}
	if config.ProbesAtOnce > 0 {
		fmt.Fprintf(&b, "probes at once %d\n", config.ProbesAtOnce)
	}
	if config.Isolation != policy.DefaultIsolation {
		fmt.Fprintf(&b, "isolation %v\n", config.Isolation)
	}
	for _, job := range config.Jobs {
		fmt.Fprintf(&b, "job %s\n", job.Name)
	}
	return b.String()
}

// describeVirtualServer writes a line for the virtual server, followed by its sources and real servers.
func describeVirtualServer(b *strings.Builder, s model.Service) {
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
	if s.MaxChange != (plan.MaxChange{}) {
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
func describeRealServer(b *strings.Builder, server model.Server) {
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
func describeHealthCheck(b *strings.Builder, c model.Check) {
	plan := fmt.Sprintf("%T", c.Schedule)
	if every, ok := c.Schedule.(schedule.Every); ok {
		plan = "every " + time.Duration(every).String()
	}
	fmt.Fprintf(b, "    check %s: %s fast=%v timeout=%v", c.ID, plan, c.Fast, c.Timeout)
	fmt.Fprintf(b, " rise=%d fall=%d", c.Limits.Rise, c.Limits.Fall)
	if c.Limits.Causes != nil {
		fmt.Fprintf(b, " causes=%v", c.Limits.Causes)
	}
	if c.Degraded != (check.Advice{}) {
		fmt.Fprintf(b, " degraded=%v", c.Degraded)
	}
	hasRareSetting := c.Slow > 0 || c.Jitter > 0 || c.Initial != model.InitialUnknown
	if hasRareSetting {
		fmt.Fprintf(b, " slow=%v jitter=%v initial=%d", c.Slow, c.Jitter, c.Initial)
	}
	fmt.Fprintln(b)
}

// describeRule returns how many of which checks must pass, with each check as its index: "2 of (0, 1 of (1, 2))".
func describeRule(rule *model.CheckGroup) string {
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

func (e expectedError) matches(m policy.LoadError) bool {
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
	for _, path := range policytest.Glob(t, "testdata/bad/*.lua", 25) {
		name := filepath.Base(path)
		t.Run(name, func(t *testing.T) {
			src := policytest.ReadFile(t, path)

			mistakes := loadMistakes(t, name, src, policy.Options{Allow: luatest.Everything, ForIPVS: true})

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

func TestAFailedLoadLeavesNoMetric(t *testing.T) {
	options := policy.Options{Metrics: metrics.NewRegistry()}
	policytest.Load(t, "policy.lua", `on("start", print) metrics.counter("kept_total", "old help")`, options)
	before := options.Metrics.Families()

	const failing = `metrics.counter("kept_total", "new help") metrics.counter("queue") error("rejected")`
	policytest.ExpectLoadError(t, failing, options, "rejected")

	after := options.Metrics.Families()
	if !reflect.DeepEqual(after, before) {
		t.Errorf("got the metrics %v, want %v", after, before)
	}
	// This would be rejected if the name queue were still reserved for a counter.
	policytest.Load(t, "policy.lua", `on("start", print) metrics.gauge("queue")`, options)
}
