package trust

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// tree creates, in a new directory and in the order of the words, directories (names that end
// in a slash), files and symbolic links (name -> target). Modes (name=mode) come last.
func tree(t *testing.T, words ...string) string {
	t.Helper()
	dir := t.TempDir()
	for _, word := range words {
		var err error
		name, target, isLink := strings.Cut(word, "->")
		path := filepath.Join(dir, name)
		switch {
		case isLink:
			err = os.Symlink(strings.ReplaceAll(target, "DIR", dir), path)
		case strings.HasSuffix(name, "/"):
			err = os.Mkdir(path, 0o755)
		default:
			err = os.WriteFile(path, nil, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestWhoCanWriteAPolicy(t *testing.T) {
	mine := uint32(os.Geteuid())
	for _, tt := range []struct {
		name  string
		words []string
		modes map[string]fs.FileMode
		path  string
		want  string // a part of the error; empty for none
	}{
		{"a file of ours", []string{"a/", "a/p.lua"}, nil, "a/p.lua", ""},
		{"a file that others can write", []string{"p.lua"}, map[string]fs.FileMode{"p.lua": 0o666}, "p.lua", "/p.lua can be written by others (-rw-rw-rw-), which lets them control LuaVS; run chmod go-w /"},
		{"a name that the shell would split", []string{"a b.lua"}, map[string]fs.FileMode{"a b.lua": 0o666}, "a b.lua", "/a b.lua'"},
		{"a folder that others can write", []string{"a/", "a/p.lua"}, map[string]fs.FileMode{"a": 0o777}, "a/p.lua", "/a can be written by others (drwxrwxrwx)"},
		{"a folder far above", []string{"a/", "a/b/", "a/b/p.lua"}, map[string]fs.FileMode{"a": 0o777}, "a/b/p.lua", "/a can be written by others"},
		{"a folder where nobody can replace another's file", []string{"a/", "a/p.lua"}, map[string]fs.FileMode{"a": 0o777 | fs.ModeSticky}, "a/p.lua", ""},
		{"a sticky bit does not help a file", []string{"p.lua"}, map[string]fs.FileMode{"p.lua": 0o666 | fs.ModeSticky}, "p.lua", "can be written by others"},
		{"a link to a good file", []string{"a/", "a/p.lua", "p.lua->a/p.lua"}, nil, "p.lua", ""},
		{"a link in a folder that others can write", []string{"a/", "p.lua", "a/l.lua->../p.lua"}, map[string]fs.FileMode{"a": 0o777}, "a/l.lua", "/a can be written by others"},
		{"a link to a file that others can write", []string{"a/", "a/p.lua", "l.lua->DIR/a/p.lua"}, map[string]fs.FileMode{"a/p.lua": 0o622}, "l.lua", "p.lua can be written by others"},
		{"a link on the way to a link in a loose folder", []string{"a/", "p.lua", "a/l.lua->../p.lua", "m.lua->a/l.lua"}, map[string]fs.FileMode{"a": 0o777}, "m.lua", "/a can be written by others"},
		{"a folder that is a link", []string{"a/", "a/p.lua", "b->a"}, map[string]fs.FileMode{"a": 0o777}, "b/p.lua", "/a can be written by others"},
		{"links in a circle", []string{"a->b", "b->a"}, nil, "a", "more than 40 symbolic links"},
		{"a file that is not there", nil, nil, "p.lua", "no such file"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := tree(t, tt.words...)
			for name, mode := range tt.modes {
				if err := os.Chmod(filepath.Join(dir, name), mode); err != nil {
					t.Fatal(err)
				}
			}
			_, err := judge(filepath.Join(dir, tt.path), mine)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}

// another is a user who is neither root nor runs these tests.
const another = 12345

func TestWhatAnotherUserOwnsIsNotTrusted(t *testing.T) {
	if os.Geteuid() != 0 { // who cannot give files away: ours are those of another user for root
		if _, err := judge(tree(t), 0); err == nil || !strings.Contains(err.Error(), "belongs to user") {
			t.Errorf("got %v", err)
		}
		return
	}
	for _, tt := range []struct {
		name  string
		words []string
		owned string // by another user
		mode  fs.FileMode
		want  string // a part of the error; empty for none
	}{
		{"a file", []string{"p.lua"}, "p.lua", 0o755, "/p.lua belongs to user 12345, which lets that user control LuaVS; run chown -h root /"},
		{"a directory", []string{"a/", "a/q.lua", "p.lua->a/q.lua"}, "a", 0o755, "/a belongs to user 12345"},
		{"a link in a directory where all may create files", []string{"q.lua", "a/", "a/l->../q.lua", "p.lua->a/l"}, "a/l", 0o777 | fs.ModeSticky, "/a/l belongs to user 12345"},
		{"a link in a directory of ours", []string{"q.lua", "a/", "a/l->../q.lua", "p.lua->a/l"}, "a/l", 0o755, ""},
		{"another file", []string{"p.lua", "q.lua"}, "q.lua", 0o755, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := tree(t, tt.words...)
			if err := os.Lchown(filepath.Join(dir, tt.owned), another, another); err != nil {
				t.Fatal(err)
			}
			if shared := filepath.Join(dir, "a"); slices.Contains(tt.words, "a/") {
				if err := os.Chmod(shared, tt.mode); err != nil {
					t.Fatal(err)
				}
			}
			err := File(filepath.Join(dir, "p.lua"))
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if _, err := judge(filepath.Join(dir, "p.lua"), another); err != nil {
				t.Errorf("a daemon of that user does not trust it: %v", err)
			}
		})
	}
}

func TestOneCommandCorrectsOwnerAndMode(t *testing.T) {
	for mode, wantsChmod := range map[fs.FileMode]bool{0o755: false, 0o777: true, 0o777 | fs.ModeSticky: false} {
		dir := t.TempDir()
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}
		if os.Geteuid() == root { // any other user is already a stranger to root
			if err := os.Chown(dir, another, another); err != nil {
				t.Fatal(err)
			}
		}
		info, err := os.Stat(dir)
		if err != nil {
			t.Fatal(err)
		}
		want := "run chown -h root " + dir
		if wantsChmod {
			want += " && chmod go-w " + dir
		}
		if _, err := checkAccess(dir, info, root); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("mode %v: got %v, want %q", mode, err, want)
		}
	}
}

// TestAPathIsFollowedAsTheKernelDoes has a ".." behind a link to a directory.
func TestAPathIsFollowedAsTheKernelDoes(t *testing.T) {
	dir := tree(t, "good/", "good/p.lua", "loose/", "loose/below/", "loose/p.lua", "good/link->../loose/below", "p.lua->good/link/../p.lua")
	if err := os.Chmod(filepath.Join(dir, "loose", "p.lua"), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := judge(filepath.Join(dir, "p.lua"), uint32(os.Geteuid())); err == nil || !strings.Contains(err.Error(), "/loose/p.lua can be written by others") {
		t.Errorf("got %v", err)
	}
}

func TestTheFileThatIsOpenIsJudged(t *testing.T) {
	dir := tree(t, "p.lua", "q.lua")
	file, err := os.Open(filepath.Join(dir, "p.lua"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := Opened(file); err != nil {
		t.Error(err)
	}
	if err := os.Rename(filepath.Join(dir, "q.lua"), file.Name()); err != nil {
		t.Fatal(err)
	}
	if err := Opened(file); privileged() && (err == nil || !strings.Contains(err.Error(), "was replaced while it was opened")) {
		t.Errorf("got %v", err)
	}
}

func TestAsManyLinksAreFollowedAsInTheKernel(t *testing.T) {
	// The file named N is reached through N symbolic links.
	words := []string{"0"}
	for n := 1; n <= 41; n++ {
		words = append(words, fmt.Sprintf("%d->%d", n, n-1))
	}
	dir, err := filepath.EvalSymlinks(tree(t, words...))
	if err != nil {
		t.Fatal(err)
	}
	user := uint32(os.Geteuid())

	if err := FileFor(filepath.Join(dir, "40"), user); err != nil {
		t.Errorf("with 40 links: got %v, want no error", err)
	}
	if err := FileFor(filepath.Join(dir, "41"), user); err == nil {
		t.Error("with 41 links: got no error, want one")
	}
}
