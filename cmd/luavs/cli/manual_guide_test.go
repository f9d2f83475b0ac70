package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

func TestManualShowsTheSiteOfTheGuide(t *testing.T) {
	site := doctest.Snippet(t, guidePage, "site")
	expectBlock(t, guidePage, "status", playSample(t, site, func(s *sampleSite) string {
		s.crash(web3)
		return s.replay(doctest.Snippet(s.t, guidePage, "status"))
	}))

	withSorryPage := strings.Replace(site, "{", `{ sorry_page = "sorry.html",`, 1)
	expectBlock(t, guidePage, "close", playSample(t, withSorryPage, func(s *sampleSite) string {
		return s.replay(doctest.Snippet(s.t, guidePage, "close"))
	}))
}

func TestManualShowsHowToExamineAPolicy(t *testing.T) {
	servertest.Slow(t)
	transcript := doctest.Snippet(t, guidePage, "examine")
	dir := t.TempDir()
	policy := filepath.Join(dir, "web.lua")
	checktest.Write(t, policy, []byte(doctest.Snippet(t, guidePage, "site")))

	// The hints of luavs check must not depend on this machine's kernel.
	arguments := strings.NewReplacer("check", "check --dataplane memory", "web.lua", policy)
	var out strings.Builder
	for line := range strings.Lines(transcript) {
		command, isCommand := strings.CutPrefix(line, "$ luavs ")
		if isCommand {
			out.WriteString(line)
			Main(strings.Fields(arguments.Replace(command)), Env{Out: &out, Err: &out})
		}
	}

	// The manual keeps its own figures for the size and the duration of the search.
	figures := regexp.MustCompile(`\d+ scenarios \(\S+ simulated in \S+\)`)
	got := strings.ReplaceAll(out.String(), dir+string(os.PathSeparator), "")
	// A busy machine makes the search report its progress.
	got = regexp.MustCompile(`(?m)^searching .*\n`).ReplaceAllString(got, "")
	if shown := figures.FindString(transcript); shown != "" {
		got = figures.ReplaceAllLiteralString(got, shown)
	}
	expectBlock(t, guidePage, "examine", got)
}
