package stdlib

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func TestAServerThatHasRespondedIsNotCalledSilent(t *testing.T) {
	ours, theirs := net.Pipe()
	defer ours.Close()
	s := &stream{socket: &socket{raw: ours}, conn: ours}
	before := s.received()
	go io.WriteString(theirs, "hello\n")

	_, err := s.take(t.Context(), FindLine, MaxReceived, time.Hour)
	if err != nil {
		t.Fatal(err)
	}

	after := s.received()
	if !strings.HasSuffix(before, "has not responded") || !strings.HasSuffix(after, "its next response") {
		t.Errorf("got %q, and then %q", before, after)
	}
}
