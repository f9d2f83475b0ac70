package cli

import (
	"fmt"
	"io"
	"sync/atomic"
)

// A checkedOutput remembers the first write that has failed, so that no command has to check its own. It is safe for
// concurrent use if its target is.
type checkedOutput struct {
	target  io.Writer
	failure atomic.Pointer[error]
}

func (o *checkedOutput) Write(data []byte) (int, error) {
	written, err := o.target.Write(data)
	if written < len(data) {
		o.failure.CompareAndSwap(nil, &err)
	}
	return written, err
}

// loss returns an error if some output is lost.
func (o *checkedOutput) loss() error {
	failure := o.failure.Load()
	if failure == nil {
		return nil
	}
	return fmt.Errorf("the command has run, but its output is incomplete: %w", *failure)
}
