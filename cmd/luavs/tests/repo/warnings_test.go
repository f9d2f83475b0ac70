package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"luavs/engine/model/problem"
)

// messages returns the messages that the source code logs with these methods of slog: the literal at
// the start of each.
func messages(t *testing.T, methods ...string) (all []string) {
	t.Helper()
	for _, dir := range []string{"../../..", "../../../../internal", "../../../../luaapi", "../../../../engine", "../../../../checks", "../../../../ipvs/plan", "../../../../ipvs/proxy", "../../../../ipvs/sorrypage"} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/testdata/") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if text := message(n, methods); text != "" {
					all = append(all, text)
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// message returns the literal at the start of a logged message, or an empty string if the node is not
// a call of one of the methods.
func message(n ast.Node, methods []string) string {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) == 0 {
		return ""
	}
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !slices.Contains(methods, f.Sel.Name) {
		return ""
	}
	first := call.Args[0]
	if slices.Contains([]string{"Log", "NewRecord"}, f.Sel.Name) && len(call.Args) > 2 {
		first = call.Args[2] // after two that say when and how much it matters
	}
	for {
		switch e := first.(type) {
		case *ast.BinaryExpr:
			first = e.X
			continue
		case *ast.BasicLit:
			text, _ := strconv.Unquote(e.Value)
			return text
		}
		return ""
	}
}

// policyMessages returns the warnings and errors that the built-in policies log.
func policyMessages(t *testing.T) (all []string) {
	t.Helper()
	files, err := filepath.Glob("../../../../luaapi/lib/policy/*.lua")
	if err != nil {
		t.Fatal(err)
	}
	call := regexp.MustCompile(`log\.(?:warn|error)\("([^"]+)"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range call.FindAllStringSubmatch(string(text), -1) {
			all = append(all, found[1])
		}
	}
	return all
}

// problemWarnings has the beginnings of the log messages with which problems begin. Other kinds log "problem found".
var problemWarnings = map[problem.Name][]string{
	problem.ServerDown:      {"server down"},
	problem.ServerSuspect:   {"server suspect"},
	problem.ServerDegraded:  {"server degraded"},
	problem.ServerDoubted:   {"server stays in use despite weak evidence"},
	problem.ServerFull:      {"server stays in use despite weak evidence"},
	problem.ServiceAffected: {"clients of virtual server are affected", "quorum lost"},
	problem.KernelRejected: {
		"kernel rejected",
		"cannot read the IPVS table",
		"cannot restore the hash order",
		"cannot remove services",
	},
	problem.ServiceForeign:   {"service already exists"},
	problem.ServiceContested: {"service keeps being changed"},
	problem.DecisionFailed:   {"policy function failed"},
	problem.DecisionProblem:  {"policy function reports a problem"},
	problem.RemovalsDelayed:  {"max_change reached"},
	problem.SourceFailed: {
		"server source failed",
		"server source reports a problem",
		"server source has invalid entries",
	},
	problem.ServerIgnored:      {"added server no longer matches"},
	problem.SorryPageFailed:    {"cannot serve a sorry page"},
	problem.PinFailed:          {"cannot adapt the IPVS table"},
	problem.Isolated:           {"no server responds", "still no server responds"},
	problem.ChecksLate:         {"checks start late"},
	problem.DataStale:          {"followed data is applied only in part"},
	problem.PolicyRestarted:    {"policy restarted", "cannot restart policy"},
	problem.VIPUnfit:           {"director is not fit", "the process for virtual addresses has ended"},
	problem.VIPFault:           {"virtual address has a problem"},
	problem.ClusterUnreachable: {"etcd cannot be used"},
	problem.ClusterDisagrees:   {"most servers do not respond", "this director is outvoted"},
	problem.PeerUnreachable:    {"commands do not reach a peer", "cannot listen for peers"},
	problem.DirectorGone:       {"director left"},
	problem.PolicyRejected:     {"policy not applied", "cannot use the last good version"},
	problem.PolicyUnsaved:      {"policy is too large to be saved"},
	problem.StateUnwritable:    {"cannot write the state file", "cannot open the saved state"},
	problem.StateLost:          {"saved state was lost", "state file is unreadable"},
	problem.TLSFilesInvalid:    {"cannot use changed TLS files"},
	problem.DashboardFailed:    {"cannot serve the dashboard"},
	problem.DiagnosisFailed:    {"cannot diagnose the traffic"},
	problem.ListenerFailed:     {"cannot listen; will retry"},
}

// otherWarnings are the beginnings of log messages that are no problem, because a problem is a state that
// lasts and that an operator can end.
var otherWarnings = []string{
	// LuaVS has already repaired it, or continues as well in another way.
	"service was changed outside LuaVS",
	"state file was changed outside LuaVS",
	"connection to etcd failed",
	"etcd was restored",
	"process stalled or clock changed",
	"cannot watch",
	"last good version of a policy was saved with another key",
	"state file could be written by other users",
	"replaced policy is still running",

	// It happens once, and leaves no state that could end.
	"event dropped",
	"unfinished work was interrupted",
	"log lines dropped",
	"log reader is too slow",
	"program failed",
	"output of a program was truncated",
	"killed the processes that a program left running",
	"notification rejected",
	"order given without etcd is dropped",
	"order of another director does not fit",
	"cannot notify the service manager",
	"not handing over",
	"the installed version does not serve clients",
	"cannot take over the state of the old daemon",

	// It may be intended.
	"virtual address is only simulated",
	"no server has the canary tag",
	"drain may never finish",
	"resumed server stays out of rotation",
	"ignoring a weight from an old version of the policy",
	"an unprivileged process holds the luavs lock",
	"director left",
	"ignoring an argument",
	"refusing an invalid call",
	"event is waiting for an earlier handler",
	"start handler has not run",

	// The daemon is exiting.
	"scripts or checks did not stop in time",
	"stopped before the state file was complete",
}

func TestEachWarningIsAProblemOrSaysWhyNot(t *testing.T) {
	explained := []string{"clients are affected", "problem found"} // each finding, and each other kind
	explained = append(explained, otherWarnings...)
	for _, starts := range problemWarnings {
		explained = append(explained, starts...)
	}
	warnings := append(messages(t, "Warn", "Error", "NewRecord"), policyMessages(t)...)
	if len(warnings) < 25 {
		t.Errorf("only %d warnings: %q", len(warnings), warnings)
	}
	for _, text := range warnings {
		if !slices.ContainsFunc(explained, func(start string) bool { return strings.HasPrefix(text, start) }) {
			t.Errorf("add the warning %q to problemWarnings, or say in otherWarnings why it is no problem", text)
		}
	}
}
