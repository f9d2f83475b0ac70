package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/doctest"
)

const (
	drainingPage = "how-to/servers.md"
	monitorPage  = "how-to/monitor.md"
	notifyPage   = "reference/notify.md"
)

// TestManualShowsRealOutput types the commands of each transcript in the manual, and compares what they print.
func TestManualShowsRealOutput(t *testing.T) {
	healthy := func(*sampleSite) {}
	oneDrained := func(s *sampleSite) { s.run("drain web1 --deadline 1s") }
	oneDown := func(s *sampleSite) { s.crash(web3) }
	incident := func(s *sampleSite) {
		s.run(`drain web2 --why "new kernel" --deadline 10m`)
		time.Sleep(20 * time.Minute)
		s.crash(web3)
	}

	for _, c := range []struct {
		page, marker string
		prepare      func(*sampleSite)
	}{
		{drainingPage, "drain", healthy},
		{drainingPage, "resume", oneDrained},
		{drainingPage, "keep", oneDown},
		{drainingPage, "owners", healthy},
		{monitorPage, "status", incident},
		{monitorPage, "events", incident},
		{monitorPage, "why", incident},
		{monitorPage, "nagios", incident},
	} {
		t.Run(c.marker, func(t *testing.T) {
			expectSample(t, c.page, c.marker, "", func(s *sampleSite) string {
				c.prepare(s)
				return s.replay(doctest.Snippet(s.t, c.page, c.marker))
			})
		})
	}
}

func TestManualShowsRealJobs(t *testing.T) {
	const page = "how-to/schedules.md"
	expectSample(t, page, "jobs", doctest.Snippet(t, page, "jobs-policy"), func(s *sampleSite) string {
		time.Sleep(4 * time.Minute)
		return s.replay(doctest.Snippet(s.t, page, "jobs"))
	})
}

func TestManualShowsRealRepair(t *testing.T) {
	const page = "reference/remedy.md"
	expectSample(t, page, "repair", doctest.Snippet(t, page, "restart"), func(s *sampleSite) string {
		s.crash(web3)
		return s.replay(doctest.Snippet(s.t, page, "repair"))
	})
}

func TestManualShowsRealNotifications(t *testing.T) {
	slack := doctest.Snippet(t, notifyPage, "slack")
	expectSample(t, notifyPage, "warning", slack, func(s *sampleSite) string {
		s.crash(web3)
		time.Sleep(9 * time.Minute)
		s.repair()
		return s.chat()
	})
	expectSample(t, notifyPage, "critical", slack, func(s *sampleSite) string {
		s.crash(web1, web2, web3)
		return s.chat()
	})

	hostField := regexp.MustCompile(`"host": ".*"`)
	expectSample(t, notifyPage, "message", doctest.Snippet(t, notifyPage, "webhook"), func(s *sampleSite) string {
		s.crash(web3)
		var message bytes.Buffer
		s.must(json.Indent(&message, bytes.TrimSpace(<-s.posts), "", "  "))
		return hostField.ReplaceAllString(message.String(), `"host": "lb1"`) + "\n"
	})
}

// replay runs the commands of a transcript, and returns the transcript with their present output.
func (s *sampleSite) replay(transcript string) string {
	var out strings.Builder
	for line := range strings.Lines(transcript) {
		command, isCommand := strings.CutPrefix(line, "$ luavs ")
		if isCommand {
			out.WriteString(line + s.run(command))
		}
	}
	return strings.TrimRight(out.String(), "\n") + "\n"
}

// chat returns the texts that have been posted to Slack, with an empty line between them.
func (s *sampleSite) chat() string {
	host, err := os.Hostname()
	s.must(err)
	var texts []string
	for range len(s.posts) {
		var post struct{ Text string }
		s.must(json.Unmarshal(<-s.posts, &post))
		texts = append(texts, strings.Replace(post.Text, host+":", "lb1:", 1)+"\n")
	}
	return strings.Join(texts, "\n")
}

// expectSample compares a block of the manual with what play returns for a new site, whose policy ends with extraLua.
func expectSample(t *testing.T, page, marker, extraLua string, play func(*sampleSite) string) {
	t.Helper()
	expectBlock(t, page, marker, playSample(t, samplePolicy+extraLua, play))
}

// playSample returns what play returns for a new site with the policy.
func playSample(t *testing.T, policy string, play func(*sampleSite) string) (got string) {
	synctest.Test(t, func(t *testing.T) { got = play(newSampleSite(t, policy)) })
	return got
}

// expectBlock compares a block of the manual with a text. With -update, it rewrites the block instead.
func expectBlock(t *testing.T, page, marker, got string) {
	t.Helper()
	if *update {
		rewriteSample(t, page, marker, got)
		return
	}
	if diff := cmp.Diff(doctest.Snippet(t, page, marker), got); diff != "" {
		t.Errorf("the sample %s in docs/%s differs; if that is intended, use -update (-want +got):\n%s", marker, page, diff)
	}
}

func rewriteSample(t *testing.T, page, marker, sample string) {
	t.Helper()
	path := filepath.Join("../../../docs", page)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile(fmt.Sprintf("(?s)(<!-- test: %s -->\n```\\w+\n).*?```", marker))
	replacement := "${1}" + strings.ReplaceAll(sample, "$", "$$") + "```"
	err = os.WriteFile(path, block.ReplaceAll(text, []byte(replacement)), 0o644)
	if err != nil {
		t.Fatal(err)
	}
}
