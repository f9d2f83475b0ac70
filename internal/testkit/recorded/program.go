package recorded

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A Program is a reference implementation whose answers ours must equal. To stay small, its recording has only a
// digest of each answer. If one differs, the subtest "real" shows how.
type Program struct {
	// Name names the recording.
	Name string

	// Ask returns the answers of the real program.
	Ask func(*testing.T) []string
}

// Expect compares our answers with those of the program. To report a difference, it calls question with its index.
func (p Program) Expect(t *testing.T, ours []string, question func(int) string) {
	t.Helper()
	if *update {
		writeLines(t, p.Name, digests(p.Ask(t)))
	}
	t.Run("recorded", func(t *testing.T) {
		expectSame(t, digests(ours), readLines(t, p.Name), question)
	})
	t.Run("real", func(t *testing.T) {
		servertest.Extended(t)
		expectSame(t, ours, p.Ask(t), question)
	})
}

// digests returns answers as a recording has them.
func digests(answers []string) (lines []string) {
	const digestSize = 4
	for _, answer := range answers {
		digest := sha256.Sum256([]byte(answer))
		lines = append(lines, fmt.Sprintf("%x", digest[:digestSize]))
	}
	return lines
}

// expectSame reports the difference with the shortest question, which is the easiest to understand.
func expectSame(t *testing.T, got, want []string, question func(int) string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("got %d answers, want %d; %s", len(got), len(want), updateHint)
	}
	differences, shortest := 0, 0
	for i := range got {
		if got[i] == want[i] {
			continue
		}
		if differences == 0 || len(question(i)) < len(question(shortest)) {
			shortest = i
		}
		differences++
	}
	if differences > 0 {
		t.Errorf("%d of %d answers differ, such as that to\n%s\n--- got:\n%s\n--- want:\n%s",
			differences, len(got), question(shortest), got[shortest], want[shortest])
	}
}
