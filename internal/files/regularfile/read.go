package regularfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
)

// Read returns the content of the file at path. For a file of more than limit bytes it
// returns an error and the first limit bytes. All errors are of type [*fs.PathError].
func Read(path string, limit int) ([]byte, error) {
	file, err := Open(os.OpenFile, path)
	if err != nil {
		return nil, Explain(path, err)
	}
	return ReadAll(file, limit)
}

// ReadShown reads the file at path as [Read] does. Messages may show the content if the result
// shown is true: if open is nil, or opens the file.
func ReadShown(open func(path string) (*os.File, error), path string, limit int) (text []byte, shown bool, err error) {
	if open != nil {
		if file, err := open(path); err == nil {
			text, err = ReadAll(file, limit)
			return text, true, err
		}
	}
	text, err = Read(path, limit)
	return text, open == nil, err
}

// Open opens the file called name by open, which is [os.OpenFile] or the method of an
// [os.Root].
func Open(open func(name string, flag int, perm fs.FileMode) (*os.File, error), name string) (*os.File, error) {
	file, err := open(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe would wait for a writer
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, &fs.PathError{Op: "read", Path: file.Name(), Err: errors.New("not a regular file")}
	}
	return file, nil
}

// ReadAll returns the content of an open file as [Read] does, and closes the file.
func ReadAll(file *os.File, limit int) ([]byte, error) {
	defer file.Close()
	var content bytes.Buffer
	if info, err := file.Stat(); err == nil {
		content.Grow(int(min(info.Size(), int64(limit))) + bytes.MinRead)
	}
	_, err := content.ReadFrom(io.LimitReader(file, int64(limit)+1))
	text := content.Bytes()
	if err != nil {
		return nil, err
	}
	if len(text) > limit {
		return text[:limit], &fs.PathError{Op: "read", Path: file.Name(), Err: fmt.Errorf("larger than %d bytes", limit)}
	}
	return text, nil
}
