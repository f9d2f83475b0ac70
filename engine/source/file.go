package source

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"luavs/checks/regularfile"
	"luavs/engine"
)

// File reads a list from a file: YAML if its name ends with .yaml or .yml, CSV with .csv, or else
// JSON. The engine calls List after each change of the file.
type File struct{ Path string }

// A PrivateFile is a File whose content errors show only if Open can open it.
type PrivateFile struct {
	File
	Open func(path string) (*os.File, error)
}

// List implements [engine.Source].
func (f PrivateFile) List(context.Context) (engine.Listing, error) { return f.list(f.Open) }

// List implements [engine.Source].
func (f File) List(context.Context) (engine.Listing, error) { return f.list(nil) }

// list reads the list. An error shows parts of the file if open is nil, or opens it.
func (f File) list(open func(path string) (*os.File, error)) (engine.Listing, error) {
	text, shown, err := regularfile.ReadShown(open, f.Path, maxSize)
	if err != nil {
		return engine.Listing{}, errors.Unwrap(err) // without the path, which the ID of the source has
	}
	members, err := parseSaved(text, f.parser())
	if err != nil && !shown {
		err = fmt.Errorf("not a valid list of servers; to see why, start luavs with --allow-files=%s", filepath.Dir(f.Path))
	}
	return engine.Listing{Members: members}, err
}

// Files returns the files that the engine watches.
func (f File) Files() []string { return []string{f.Path} }

func (f File) parser() func([]byte) ([]engine.Member, error) {
	switch strings.ToLower(filepath.Ext(f.Path)) {
	case ".yaml", ".yml":
		return parseYAML
	case ".csv":
		return parseCSV
	}
	return parseJSON
}
