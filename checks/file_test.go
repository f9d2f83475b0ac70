package checks

import (
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/textfmt"
)

// makeFiles returns a new directory with these files. A name that ends in / is a directory, one that ends in | a named
// pipe, and NAME>TARGET a symbolic link.
func makeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		var err error
		switch link, to, isLink := strings.Cut(name, ">"); {
		case isLink:
			err = os.Symlink(to, filepath.Join(dir, link))
		case strings.HasSuffix(name, "/"):
			err = os.Mkdir(filepath.Join(dir, name), 0o700)
		case strings.HasSuffix(name, "|"):
			err = unix.Mkfifo(filepath.Join(dir, name), 0o600)
		default:
			err = os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestFilePresentOrAbsent(t *testing.T) {
	absent := File{Path: "@/mark", Want: FileAbsent}
	present := File{Path: "@/mark", Want: FilePresent}
	folder := File{Folder: "@", Want: FileAbsent, Names: []string{"web1.example.org"}}
	tests := []struct {
		name  string
		check File
		files string
		text  string
		want  check.Result
	}{
		{"absent: missing", absent, "", "", checktest.Passing("@/mark does not exist, as wanted")},
		{"absent: exists", absent, "mark", "", checktest.Fail(check.Verdict, "@/mark exists")},
		{
			"absent: the first line is the reason",
			absent,
			"mark",
			"\nnew disk\nmore",
			checktest.Fail(check.Verdict, "@/mark exists: new disk"),
		},
		{
			"absent: control characters are replaced",
			absent,
			"mark",
			"\x1b[2J",
			checktest.Fail(check.Verdict, "@/mark exists: .[2J"),
		},
		{"absent: a directory exists", absent, "mark/", "", checktest.Fail(check.Verdict, "@/mark exists")},
		{
			"absent: a named pipe does not block",
			File{Path: "@/mark|", Want: FileAbsent},
			"mark|",
			"",
			checktest.Fail(check.Verdict, "@/mark| exists"),
		},
		{
			"absent: a link to nothing",
			absent,
			"mark>nothing",
			"",
			checktest.Passing("@/mark does not exist, as wanted"),
		},
		{
			"absent: below a file",
			File{Path: "@/mark/x", Want: FileAbsent},
			"mark",
			"",
			checktest.Passing("@/mark/x does not exist, as wanted"),
		},
		{"present: exists", present, "mark", "", checktest.Passing("@/mark exists")},
		{"present: missing", present, "", "", checktest.Fail(check.Verdict, "@/mark is missing")},
		{
			"a loop of links is unknown",
			present,
			"mark>mark",
			"",
			checktest.Unknown("@/mark: too many levels of symbolic links"),
		},

		{"folder: nothing", folder, "", "", checktest.Passing("a file of web1 in @ does not exist, as wanted")},
		{
			"folder: another server",
			folder,
			"192.0.2.2",
			"",
			checktest.Passing("a file of web1 in @ does not exist, as wanted"),
		},
		{
			"folder: another port",
			folder,
			"192.0.2.1:81",
			"",
			checktest.Passing("a file of web1 in @ does not exist, as wanted"),
		},
		{
			"folder: address and port",
			folder,
			"192.0.2.1:80",
			"why",
			checktest.Fail(check.Verdict, "@/192.0.2.1:80 exists: why"),
		},
		{"folder: address", folder, "192.0.2.1", "", checktest.Fail(check.Verdict, "@/192.0.2.1 exists")},
		{"folder: name", folder, "web1", "", checktest.Fail(check.Verdict, "@/web1 exists")},
		{"folder: name and port", folder, "web1:80", "", checktest.Fail(check.Verdict, "@/web1:80 exists")},
		{
			"folder: another name",
			folder,
			"web1.example.org",
			"",
			checktest.Fail(check.Verdict, "@/web1.example.org exists"),
		},
		{
			"folder: another name and port",
			folder,
			"web1.example.org:80",
			"",
			checktest.Fail(check.Verdict, "@/web1.example.org:80 exists"),
		},
		{
			"folder: is missing",
			File{Folder: "@/none", Want: FileAbsent},
			"",
			"",
			checktest.Passing("a file of web1 in @/none does not exist, as wanted"),
		},
		{
			"folder: present, but missing",
			File{Folder: "@", Want: FilePresent},
			"",
			"",
			checktest.Fail(check.Verdict, "a file of web1 in @ is missing"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			files := map[string]string{}
			if tt.files != "" {
				files[tt.files] = tt.text
			}

			got := runFile(t, tt.check, makeFiles(t, files))

			checktest.Expect(t, got, tt.want)
		})
	}
}

// runFile runs the check with dir for each @ in its settings, and returns its reason with @ again.
func runFile(t *testing.T, c File, dir string) check.Result {
	t.Helper()
	c.Path = strings.ReplaceAll(c.Path, "@", dir)
	c.Folder = strings.ReplaceAll(c.Folder, "@", dir)
	var result check.Result
	checktest.LeavesNothing(t, func() {
		result = c.Check(t.Context(), check.Target{Addr: netip.MustParseAddrPort("192.0.2.1:80"), Name: "web1"})
	})
	result.Reason = strings.ReplaceAll(result.Reason, dir, "@")
	return result
}

// TestFileWithANumber has the rules of keepalived's FILE_CHECK.
func TestFileWithANumber(t *testing.T) {
	tests := []struct {
		text    string
		weight  int
		reverse bool
		want    string // what is added to the weight, "fail" or "unknown"
		reason  string
	}{
		{"5", 1, false, "5", "@/n says 5"},
		{" -5 \nmore", 1, false, "-5", "@/n says -5"},
		{"5", 3, false, "15", "@/n says 5"},
		{"5", -3, false, "-15", "@/n says 5"},
		{"5", 3, true, "-15", "@/n says 5"},
		{"+0", 3, true, "0", "@/n says 0"},
		{"missing", 3, false, "0", "@/n says 0"},
		{"0", 0, false, "0", "@/n says 0"},
		{"missing", 0, false, "0", "@/n says 0"},
		{"1", 0, false, "fail", "@/n says 1, want 0"},
		{"-1", 0, true, "fail", "@/n says -1, want 0"},
		{"2147483647", 2, false, "2147483647", "@/n says 2147483647"},
		{"-2147483647", 1, false, "-2147483647", "@/n says -2147483647"},
		{"-2147483648", 1, false, "fail", "@/n says -2147483648, which changes the weight by -2147483648"},
		{"2147483647", 2, true, "fail", "@/n says 2147483647, which changes the weight by -4294967294"},
		{
			"2147483647",
			-math.MaxInt32,
			false,
			"fail",
			"@/n says 2147483647, which changes the weight by -4611686014132420609",
		},
		{"", 1, false, "unknown", `@/n: holds "", want an integer from -2147483648 to 2147483647`},
		{"2147483648", 1, false, "unknown", `@/n: holds "2147483648", want an integer from -2147483648 to 2147483647`},
		{"1.5", 1, false, "unknown", `@/n: holds "1.5", want an integer from -2147483648 to 2147483647`},
		{"5" + strings.Repeat(" ", numberLimit), 1, false, "unknown", "@/n: larger than 128 bytes"},
		{"folder", 1, false, "unknown", "@/n: not a regular file"},
		{"pipe", 1, false, "unknown", "@/n|: not a regular file"},
	}
	for _, tt := range tests {
		t.Run(textfmt.Shorten(tt.text, 20)+" "+tt.want, func(t *testing.T) {
			c := File{Path: "@/n", Want: FileNumber, Weight: tt.weight, Reverse: tt.reverse}
			files := map[string]string{"n": tt.text}
			switch tt.text {
			case "missing":
				files = nil
			case "folder":
				files = map[string]string{"n/": ""}
			case "pipe":
				files = map[string]string{"n|": ""}
				c.Path = "@/n|"
			}
			result := runFile(t, c, makeFiles(t, files))

			expect(t, "effect", effectOf(result), tt.want)
			expect(t, "reason", result.Reason, tt.reason)
		})
	}
}

// effectOf returns what a pass adds to the weight. For any other result, it returns the outcome and any advice.
func effectOf(result check.Result) string {
	isAddition := result.Advice.Kind == check.AddWeight || result.Advice.Kind == check.NoAdvice
	if result.Outcome != check.Pass || !isAddition {
		return result.Outcome.String() + result.Advice.String()
	}
	return strconv.Itoa(result.Advice.Value)
}

func TestFilesOfAServer(t *testing.T) {
	c := File{Folder: "/m", Names: []string{"a", "b"}}
	got := c.Files(check.Target{Addr: netip.MustParseAddrPort("192.0.2.1:80"), Name: "web/1"})
	want := []string{"/m/192.0.2.1:80", "/m/192.0.2.1", "/m/a", "/m/a:80", "/m/b", "/m/b:80"}
	expect(t, "files in a folder", got, want)

	got = File{Path: "/x"}.Files(check.Target{Addr: netip.MustParseAddrPort("192.0.2.1:80")})
	expect(t, "files of a path", got, []string{"/x"})
}

func TestFileIdentity(t *testing.T) {
	for want, c := range map[string]File{
		"file path=/m want=absent": {Path: "/m", Want: FileAbsent, Weight: 1},
		"file folder=/m name=a name=b want=present": {
			Folder: "/m",
			Names:  []string{"a", "b"},
			Want:   FilePresent,
			Weight: 1,
		},
		"file path=/n want=number":                   {Path: "/n", Want: FileNumber, Weight: 1},
		"file path=/n want=number weight=-2 reverse": {Path: "/n", Want: FileNumber, Weight: -2, Reverse: true},
		"file path=/n want=number weight=0":          {Path: "/n", Want: FileNumber},
	} {
		expect(t, "identity", c.String(), want)
	}
}

func FuzzFileNumber(f *testing.F) {
	for _, text := range []string{"0", "-1", " 7\n8", "", "\n", "2147483648", "0x10", "1e3", "٣", "\x00"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := parseNumber(text)
		if err != nil {
			expect(t, "number that comes with an error", n, 0)
		}
		if n < math.MinInt32 || n > math.MaxInt32 {
			t.Errorf("%q: got %d, want a number of 32 bits", text, n)
		}
	})
}
