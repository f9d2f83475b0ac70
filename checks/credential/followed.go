package credential

import (
	"bytes"
	"slices"
	"sync"

	"luavs/checks/check"
)

// An input is a source with the name of its field in a policy.
type input struct {
	field string
	PEM
}

// followed has the last valid value that was parsed from some inputs.
type followed[T any] struct {
	inputs []input
	parse  func(texts [][]byte) (*T, error)

	mu      sync.Mutex
	texts   [][]byte // as last read, valid or not
	problem error    // of texts
	value   *T
}

// follow parses the first value. With an error, the result has no value until the inputs become valid.
func follow[T any](parse func([][]byte) (*T, error), inputs ...input) (*followed[T], error) {
	f := &followed[T]{inputs: inputs, parse: parse}
	var err error
	f.texts, err = f.read(PEM.first)
	if err != nil {
		return f, err
	}
	f.value, f.problem = parse(f.texts)
	return f, f.problem
}

func (f *followed[T]) read(textOf func(PEM) ([]byte, error)) ([][]byte, error) {
	texts := make([][]byte, len(f.inputs))
	for i, in := range f.inputs {
		var err error
		texts[i], err = textOf(in.PEM)
		if err != nil {
			return nil, check.Mistakef(in.field, "%w", err)
		}
	}
	return texts, nil
}

// current returns the last valid value, if there was one, and why the files are not used if they hold another.
func (f *followed[T]) current() (value *T, stale error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	texts, err := f.read(PEM.Read)
	if err != nil {
		return f.value, err
	}
	if !slices.EqualFunc(texts, f.texts, bytes.Equal) {
		f.texts = texts
		value, f.problem = f.parse(texts)
		if f.problem == nil {
			f.value = value
		}
	}
	return f.value, f.problem
}
