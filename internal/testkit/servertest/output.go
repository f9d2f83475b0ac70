package servertest

import (
	"bytes"
	"sync"
)

// An output collects what a server prints.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (o *output) Write(data []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(data)
}

// Output returns what the server has printed so far, such as its log.
func (s *Server) Output() string {
	if s.output == nil { // not made by New
		return ""
	}
	s.output.mu.Lock()
	defer s.output.mu.Unlock()
	return s.output.text.String()
}
