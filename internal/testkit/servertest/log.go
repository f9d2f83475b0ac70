package servertest

import (
	"bytes"
	"sync"
)

// maxSize is how many bytes a Text keeps.
const maxSize = 64 << 20

// A LogText records the first 64 MiB that are written to it. Its methods may be called from any
// goroutine. The zero LogText is empty.
type LogText struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements [io.Writer]. It never fails.
func (t *LogText) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text.Write(p[:min(len(p), maxSize-t.text.Len())])
	return len(p), nil
}

// String returns what was written.
func (t *LogText) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}

// Take returns what was written, and empties the Text.
func (t *LogText) Take() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := t.text.String()
	t.text.Reset()
	return text
}
