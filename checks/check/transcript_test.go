package check

import (
	"regexp"
	"strings"
	"testing"
)

// record returns what a function writes to a transcript, without the hashes of redacted values.
func record(t *testing.T, write func(*Transcript)) string {
	var out strings.Builder
	write(TranscriptOf(WithTranscript(t.Context(), &out)))
	return regexp.MustCompile(`hidden:[0-9a-f]+`).ReplaceAllString(strings.ReplaceAll(out.String(), redactionNote, ""), "hidden")
}

func TestOnlyTheCommandOfWhatIsSentIsShown(t *testing.T) {
	for sent, want := range map[string]string{
		"":                           "",
		"PING\r\n":                   "> PING\n",
		"AUTH hunter2\r\nPING\r\n":   "> AUTH hidden\n",
		"AUTH\r\nHUNTER\r\n":         "> AUTH hidden\n",
		"hunter\r\n":                 "> hidden\n",
		"HUNTER2\r\n":                "> hidden\n",
		"*2\r\n$4\r\nAUTH\r\n$1\r\n": "> hidden\n",
	} {
		if got := record(t, func(to *Transcript) { to.Sent([]byte(sent)) }); got != want {
			t.Errorf("%q: got %q, want %q", sent, got, want)
		}
	}
}

func TestAResponseIsEscaped(t *testing.T) {
	got := record(t, func(to *Transcript) { to.Received([]byte("\x1b[2J\"é\"\r\n> forged\r\xff\\")) })
	if want := `< \x1b[2J"é"` + "\n" + `< > forged\r\xff\\` + "\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachResponseHasALimit(t *testing.T) {
	got := record(t, func(to *Transcript) {
		for range 5 {
			to.Received([]byte(strings.Repeat("x", maxShown/2)))
		}
		to.Sent([]byte("QUIT\n"))
		to.Received([]byte("bye\n"))
	})
	if strings.Count(got, "x") != maxShown || strings.Count(got, "only the first") != 1 || !strings.HasSuffix(got, "> QUIT\n< bye\n") {
		t.Errorf("got %s", got)
	}
}
