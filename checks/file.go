package checks

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"luavs/checks/check"
	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
	"luavs/internal/textfmt"
)

// A FileWant says what a [File] check expects.
type FileWant string

// The expectations.
const (
	FilePresent FileWant = "present" // fails while the file is missing
	FileAbsent  FileWant = "absent"  // fails while the file exists, such as a mark for maintenance
	FileNumber  FileWant = "number"  // the file contains a number that is added to the weight
)

// File checks a file on the director. If it cannot read the file, or expects a number and finds none, the result is
// Unknown. If the file system hangs, so does the run.
//
// Files with a number follow keepalived's FILE_CHECK. The number, from -2147483648 to 2147483647, is multiplied by
// Weight and added to the weight of the server; -2147483648 or less is a fail. With Weight 0, any number but 0 is a
// fail. A missing file counts as 0.
type File struct {
	// Either Path names the file, or Folder is a directory with files that are named after servers. Names are further
	// names that the server has there; see [File.Files].
	Path   string
	Folder string
	Names  []string

	Want FileWant

	// Weight is the factor for [FileNumber], from -2147483647 to 2147483647. Reverse negates it.
	Weight  int
	Reverse bool

	// Open opens those files whose content a result may show. Of other files, it says only whether they exist, and
	// which number they contain. If Open is nil, all files may be shown.
	Open func(path string) (*os.File, error)
}

// String returns the identity of the check.
func (c File) String() string {
	var id check.Identity
	id.Word("file")
	id.Field("path", c.Path)
	id.Field("folder", c.Folder)
	for _, name := range c.Names {
		id.Field("name", name)
	}
	id.Field("want", string(c.Want))
	if c.Want == FileNumber {
		id.Number("weight", c.Weight, 1)
		id.Flag("reverse", c.Reverse)
	}
	return id.String()
}

// Files returns the paths that the result for a server depends on: Path, or the files in Folder that ldirectord's
// maintenancedir accepts. Those have the server's address, its name or one of Names, each with or without its port.
func (c File) Files(t check.Target) []string {
	if c.Folder == "" {
		return []string{c.Path}
	}
	files := []string{filepath.Join(c.Folder, t.Addr.String()), filepath.Join(c.Folder, t.Addr.Addr().String())}
	for _, name := range append([]string{t.Name}, c.Names...) {
		if name == "" || name == t.Addr.String() || strings.Contains(name, "/") {
			continue
		}
		path := filepath.Join(c.Folder, name)
		files = append(files, path, path+":"+strconv.Itoa(int(t.Addr.Port())))
	}
	return files
}

// Check implements [Check].
func (c File) Check(_ context.Context, t check.Target) check.Result {
	if c.Want == FileNumber {
		return c.checkNumber()
	}
	for _, path := range c.Files(t) {
		info, err := os.Stat(path)
		if err == nil {
			return c.presentResult(path, info)
		}
		err = regularfile.Explain(path, err)
		if !isMissing(err) {
			return check.FailResult(check.Local, "%s: %s", path, check.PlainError(errors.Unwrap(err)))
		}
	}
	return c.missingResult(t)
}

// presentResult returns the result for a file that exists.
func (c File) presentResult(path string, info fs.FileInfo) check.Result {
	if c.Want != FileAbsent {
		return check.PassResult("%s exists", path)
	}
	line := c.firstLine(path, info)
	if line == "" {
		return check.FailResult(check.Verdict, "%s exists", path)
	}
	return check.FailResult(check.Verdict, "%s exists: %s", path, line)
}

// missingResult returns the result for a server of whose files none exists.
func (c File) missingResult(t check.Target) check.Result {
	subject := c.Path
	if c.Folder != "" {
		subject = "a file of " + t.DisplayName() + " in " + c.Folder
	}
	if c.Want == FilePresent {
		return check.FailResult(check.Verdict, "%s is missing", subject)
	}
	return check.PassResult("%s does not exist, as wanted", subject)
}

// isMissing reports whether err means that a file does not exist.
func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// firstLine returns the first line of a file, or "" if it cannot be read or must not be shown.
func (c File) firstLine(path string, info fs.FileInfo) string {
	if !info.Mode().IsRegular() {
		return ""
	}
	// If the file exceeds the limit, its beginning comes with the error, and is all that a reason needs.
	text, mayBeShown, _ := regularfile.ReadShown(c.Open, path, textfmt.MaxReason)
	if !mayBeShown {
		return ""
	}
	return textfmt.OneLine(string(text))
}

// numberLimit is the size of the largest file with a number, in bytes.
const numberLimit = 128

// checkNumber evaluates a file that contains a number.
func (c File) checkNumber() check.Result {
	n, err := c.readNumber()
	if err != nil {
		return check.FailResult(check.Local, "%s: %s", c.Path, check.PlainError(err))
	}
	pass := check.PassResult("%s says %d", c.Path, n)
	change := n * int64(c.Weight)
	if c.Reverse {
		change = -change
	}
	switch {
	case c.Weight == 0 && n != 0:
		return check.FailResult(check.Verdict, "%s says %d, want 0", c.Path, n)
	case c.Weight == 0:
		return pass
	case change <= math.MinInt32:
		return check.FailResult(check.Verdict, "%s says %d, which changes the weight by %d", c.Path, n, change)
	}
	pass.Advice = check.Advice{Kind: check.AddWeight, Value: int(min(change, math.MaxInt32))}
	return pass
}

// readNumber returns the number on the first line of a file, or 0 if the file is missing.
func (c File) readNumber() (int64, error) {
	text, mayBeShown, err := regularfile.ReadShown(c.Open, c.Path, numberLimit)
	if isMissing(err) {
		return 0, nil
	}
	if err != nil {
		// The caller names the path, which the outer error would repeat.
		return 0, errors.Unwrap(err)
	}
	n, err := parseNumber(string(textfile.Decode(text)))
	if err != nil && !mayBeShown {
		err = errors.New("does not begin with an integer from -2147483648 to 2147483647")
	}
	return n, err
}

func parseNumber(text string) (int64, error) {
	line, _, _ := strings.Cut(text, "\n")
	n, err := strconv.ParseInt(strings.TrimSpace(line), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("holds %s, want an integer from -2147483648 to 2147483647", textfmt.Quote(line))
	}
	return n, nil
}
