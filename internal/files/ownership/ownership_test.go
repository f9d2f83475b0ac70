package ownership

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// tree creates files in a new directory, in the order of the words, and returns that directory. A word that ends in a
// slash is a directory, and NAME->TARGET is a symbolic link. DIR in a target stands for the new directory.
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

// wantError fails the test unless err contains the text want. If that is empty, err must be nil.
func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" {
		if err != nil {
			t.Errorf("got %v, want no error", err)
		}
		return
	}
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestAFileThatOthersCanWriteOrReplaceIsNotTrusted(t *testing.T) {
	type modes = map[string]fs.FileMode
	const writable = " can be written by others"
	mine := uint32(os.Geteuid())
	for _, tt := range []struct {
		name  string
		files string
		modes modes
		path  string
		want  string
	}{
		{"a file of ours", "a/,a/p.lua", nil, "a/p.lua", ""},
		{
			"a writable file", "p.lua", modes{"p.lua": 0o666}, "p.lua",
			"/p.lua can be written by others (-rw-rw-rw-), which lets them control LuaVS; run chmod go-w /",
		},
		{"a name that the shell would split", "a b.lua", modes{"a b.lua": 0o666}, "a b.lua", "/a b.lua'"},
		{"a writable directory", "a/,a/p.lua", modes{"a": 0o777}, "a/p.lua", "/a" + writable + " (drwxrwxrwx)"},
		{"a writable directory far above", "a/,a/b/,a/b/p.lua", modes{"a": 0o777}, "a/b/p.lua", "/a" + writable},
		{"a sticky directory", "a/,a/p.lua", modes{"a": 0o777 | fs.ModeSticky}, "a/p.lua", ""},
		{"a sticky bit does not help a file", "p.lua", modes{"p.lua": 0o666 | fs.ModeSticky}, "p.lua", writable},
		{"a link to a good file", "a/,a/p.lua,p.lua->a/p.lua", nil, "p.lua", ""},
		{"a link in a writable directory", "a/,p.lua,a/l->../p.lua", modes{"a": 0o777}, "a/l", "/a" + writable},
		{"a link to a writable file", "a/,a/p.lua,l->DIR/a/p.lua", modes{"a/p.lua": 0o622}, "l", "p.lua" + writable},
		{"a link to a replaceable link", "a/,p.lua,a/l->../p.lua,m->a/l", modes{"a": 0o777}, "m", "/a" + writable},
		{"a link to a writable directory", "a/,a/p.lua,b->a", modes{"a": 0o777}, "b/p.lua", "/a" + writable},
		{
			"the parent of a linked directory is that of its target",
			"good/,good/p.lua,loose/,loose/below/,loose/p.lua,good/link->../loose/below,p.lua->good/link/../p.lua",
			modes{"loose/p.lua": 0o666}, "p.lua", "/loose/p.lua" + writable,
		},
		{"links in a circle", "a->b,b->a", nil, "a", "more than 40 symbolic links"},
		{"a missing file", "q.lua", nil, "p.lua", "no such file"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := tree(t, strings.Split(tt.files, ",")...)
			for name, mode := range tt.modes {
				if err := os.Chmod(filepath.Join(dir, name), mode); err != nil {
					t.Fatal(err)
				}
			}

			err := CheckFor(filepath.Join(dir, tt.path), mine)

			wantError(t, err, tt.want)
		})
	}
}

// another is a user who is neither root nor runs these tests.
const another = 12345

func TestWhatAnotherUserOwnsIsNotTrusted(t *testing.T) {
	// Only root can give files away. The files of any other user are already foreign to a daemon that runs as root.
	if os.Geteuid() != root {
		wantError(t, CheckFor(tree(t), root), "belongs to user")
		return
	}

	const withLink = "q.lua,a/,a/l->../q.lua,p.lua->a/l"
	for _, tt := range []struct {
		name    string
		files   string
		foreign string
		modeOfA fs.FileMode
		want    string
	}{
		{
			"a file", "a/,p.lua", "p.lua", 0o755,
			"/p.lua belongs to user 12345, which lets that user control LuaVS; run chown -h root /",
		},
		{"a directory", "a/,a/q.lua,p.lua->a/q.lua", "a", 0o755, "/a belongs to user 12345"},
		{"a link in a sticky directory", withLink, "a/l", 0o777 | fs.ModeSticky, "/a/l belongs to user 12345"},
		{"a link in a directory of ours", withLink, "a/l", 0o755, ""},
		{"an unrelated file", "a/,p.lua,q.lua", "q.lua", 0o755, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := tree(t, strings.Split(tt.files, ",")...)
			if err := os.Lchown(filepath.Join(dir, tt.foreign), another, another); err != nil {
				t.Fatal(err)
			}
			if err := os.Chmod(filepath.Join(dir, "a"), tt.modeOfA); err != nil {
				t.Fatal(err)
			}

			err := Check(filepath.Join(dir, "p.lua"))

			wantError(t, err, tt.want)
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

func TestTheFileThatIsOpenIsJudged(t *testing.T) {
	dir := tree(t, "p.lua", "q.lua")
	file, err := os.Open(filepath.Join(dir, "p.lua"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := CheckOpened(file); err != nil {
		t.Error(err)
	}
	if err := os.Rename(filepath.Join(dir, "q.lua"), file.Name()); err != nil {
		t.Fatal(err)
	}

	err = CheckOpened(file)

	// A daemon without privileges examines no file.
	want := ""
	if privileged() {
		want = "was replaced while it was opened"
	}
	wantError(t, err, want)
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

	if err := CheckFor(filepath.Join(dir, "40"), user); err != nil {
		t.Errorf("with 40 links: got %v, want no error", err)
	}
	if err := CheckFor(filepath.Join(dir, "41"), user); err == nil {
		t.Error("with 41 links: got no error, want one")
	}
}

func TestADaemonWithoutPrivilegesTrustsAnyFile(t *testing.T) {
	// Privileges are determined once for each process, so root repeats the test in a process of an ordinary user.
	if os.Geteuid() == root {
		cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$")
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: another, Gid: another}}
		output, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("as user %d: %v\n%s", another, err, output)
		}
		return
	}

	// Everybody can write to this file.
	err := Check(os.DevNull)

	if err != nil {
		t.Errorf("got %v, want no error", err)
	}
}

func TestARelativePathStartsInTheRealWorkingDirectory(t *testing.T) {
	dir := tree(t, "releases/", "releases/5/", "releases/p.lua", "current->releases/5")
	t.Chdir(filepath.Join(dir, "current"))

	wantError(t, CheckFor("../p.lua", uint32(os.Geteuid())), "")
}
