package console

import (
	"fmt"
	"sync"

	"luavs/luaapi/lua/vm"
)

const (
	// maxBacklog is how many bytes may wait for a slow reader. The longest string fits.
	maxBacklog = 2 * vm.MaxString

	lineOverhead = 16 // bytes that each waiting line takes beside its text
)

// An output passes printed lines on to a reader, which must never hold up the policy.
type output struct {
	ready chan struct{} // receives after add; closed at the end

	mu      sync.Mutex
	lines   []string
	size    int
	dropped int
}

func newOutput() *output { return &output{ready: make(chan struct{}, 1)} }

func (o *output) add(line string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.size += len(line) + lineOverhead
	if o.size > maxBacklog {
		o.dropped++
	} else {
		o.lines = append(o.lines, line)
	}
	select {
	case o.ready <- struct{}{}:
	default:
	}
}

func (o *output) close() { close(o.ready) }

// forward calls print for each line, until the output is closed.
func (o *output) forward(print func(line string)) {
	for range o.ready {
		for _, line := range o.take() {
			print(line)
		}
	}
}

func (o *output) take() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	lines := o.lines
	if o.dropped > 0 {
		lines = append(lines, fmt.Sprintf("(%d lines were printed too fast, and are left out)", o.dropped))
	}
	o.lines, o.size, o.dropped = nil, 0, 0
	return lines
}
