package repo

import (
	"debug/buildinfo"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// TestExtendedDist checks what make dist builds for this machine. The others differ only in GOARCH.
func TestExtendedDist(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make", "dpkg", "rpm")
	dir := t.TempDir()
	out, err := makeDist(t, dir, databaseWithFlaw(t, "net/http/cgi", "Serve"))
	if err != nil || strings.Contains(out, notChecked) {
		t.Fatalf("with a flaw in a function that LuaVS lacks: %v\n%s", err, out)
	}
	sums := output(t, "env", "-C", dir, "sha256sum", "--check", "--strict", "SHA256SUMS")
	if strings.Count(sums, ": OK\n") != 3 {
		t.Errorf("want the checksums of a binary and two packages:\n%s", sums)
	}
	version := strings.ReplaceAll(sourceVersion(t), "-", "~") + "-1"
	deb := filepath.Join(dir, "luavs_"+version+"_"+runtime.GOARCH+".deb")
	rpm := onlyFile(t, filepath.Join(dir, "luavs-"+version+".*.rpm"))
	checkRPM(t, rpm)
	checkPackagedFiles(t, deb, rpm)
	checkVersionOrder(t, deb, rpm)

	binary := filepath.Join(dir, "luavs-linux-"+runtime.GOARCH)
	if out, err := exec.CommandContext(t.Context(), binary, "version").CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "luavs "+sourceVersion(t)) {
		t.Errorf("%v\n%s", err, out)
	}
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		t.Fatal(err)
	}
	series := regexp.MustCompile(`(?m)^DIST_GO := (\d+\.\d+)$`).FindStringSubmatch(readMakefile(t))
	if series == nil {
		t.Fatal("DIST_GO must not name a patch release, which would get known vulnerabilities")
	}
	if newest := output(t, "go", "-C", "/", "list", "-m", "-f", "go{{.Version}}", "go@"+series[1]); info.GoVersion != strings.TrimSpace(newest) {
		t.Errorf("the binary was built with %s, want %s", info.GoVersion, newest)
	}
	file, err := elf.Open(binary)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, part := range file.Progs {
		if part.Type == elf.PT_INTERP || part.Type == elf.PT_DYNAMIC {
			t.Errorf("the binary is not static: it has %v", part.Type)
		}
	}
}

func TestExtendedDistFailsOnAVulnerability(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make")
	dir := t.TempDir()

	out, err := makeDist(t, dir, databaseWithFlaw(t, "net/http", "Client.Do"))

	if err == nil || !strings.Contains(out, flawID) {
		t.Errorf("want a failure that names %s, got %v\n%s", flawID, err, out)
	}
	if _, err := os.Stat(filepath.Join(dir, "SHA256SUMS")); err == nil {
		t.Error("the vulnerable build has checksums, like a finished one")
	}
}

func TestExtendedDistSourcesAreCheckedForVulnerabilities(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make")

	out, err := makeVulnerabilities(t, databaseWithFlaw(t, "net/http", "Client.Do"))

	if err == nil || !strings.Contains(out, flawID) {
		t.Errorf("want a failure that names %s, got %v\n%s", flawID, err, out)
	}
}

func TestExtendedDistSourcesThatCannotBeCheckedFail(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make")

	out, err := makeVulnerabilities(t, missingDatabase(t))

	if err == nil || !strings.Contains(out, notChecked) {
		t.Errorf("want a failure that says %s, got %v\n%s", notChecked, err, out)
	}
}

func TestExtendedDistSaysThatTheDatabaseIsUnavailable(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make")

	out, err := makeDist(t, t.TempDir(), missingDatabase(t))

	if err != nil || !strings.Contains(out, notChecked) {
		t.Errorf("want a build that says %s, got %v\n%s", notChecked, err, out)
	}
}

const (
	notChecked = "NOT CHECKED"
	flawID     = "GO-2000-0001"
)

// makeDist runs make dist for this machine, with the URL of a database of vulnerabilities.
func makeDist(t *testing.T, dir, database string) (string, error) {
	cmd := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "dist", "ARCHS="+runtime.GOARCH, "DIST="+dir, "VULNDB="+database)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// makeVulnerabilities runs make vulnerabilities with the URL of a database.
func makeVulnerabilities(t *testing.T, database string) (string, error) {
	cmd := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "vulnerabilities", "VULNDB="+database)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// missingDatabase returns the URL of a database that cannot be read.
func missingDatabase(t *testing.T) string {
	return "file://" + filepath.Join(t.TempDir(), "missing")
}

// databaseWithFlaw returns the URL of a database in which one function of the standard library is vulnerable.
func databaseWithFlaw(t *testing.T, pkg, function string) string {
	t.Helper()
	const entry = `{"id": %q, "modified": "2000-01-01T00:00:00Z", "database_specific": {"url": "https://example.org/"}, "affected": [{
		"package": {"name": "stdlib", "ecosystem": "Go"},
		"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
		"ecosystem_specific": {"imports": [{"path": %q, "symbols": [%q]}]}}]}`
	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, flawID+".json"), fmt.Appendf(nil, entry, flawID, pkg, function), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return "file://" + dir
}

func readMakefile(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// checkRPM checks what rpm needs to know on RHEL, and that the package claims no directory of another one.
func checkRPM(t *testing.T, rpm string) {
	t.Helper()
	for query, want := range map[string]string{
		"--requires":     "shadow-utils\n",
		"--configfiles":  "/etc/default/luavs\n",
		"--licensefiles": "/usr/share/licenses/luavs/LICENSE\n",
	} {
		if got := output(t, "rpm", "--query", "--package", query, rpm); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", query, want, got)
		}
	}
	const format = "[%{FILEMODES:perms} %{FILEUSERNAME}:%{FILEGROUPNAME} %{FILENAMES}\n]"
	own := regexp.MustCompile(`^(-rw-r--r--|[-d]rwxr-xr-x) root:root /.*luavs`)
	for line := range strings.Lines(output(t, "rpm", "--query", "--package", "--queryformat", format, rpm)) {
		if !own.MatchString(line) {
			t.Errorf("the RPM has %s", line)
		}
	}
}

// checkPackagedFiles checks that both packages have every file that make install has staged for them.
func checkPackagedFiles(t *testing.T, deb, rpm string) {
	t.Helper()
	inDeb := strings.ReplaceAll(output(t, "dpkg-deb", "--contents", deb), "zsh/vendor-completions", "zsh/site-functions")
	inRPM := output(t, "rpm", "--query", "--package", "--list", rpm)
	for _, top := range []string{"/etc/", "/usr/"} {
		for _, name := range filesBelow(t, "../../../../build/package"+top) {
			for format, list := range map[string]string{"deb": inDeb, "rpm": inRPM} {
				if !strings.Contains(list, top+name+"\n") {
					t.Errorf("the %s lacks %s", format, top+name)
				}
			}
		}
	}
}

// checkVersionOrder checks that dpkg and rpm take the packages for an upgrade of the earlier releases. Compared as text,
// 0.10.0 would come before 0.9.0.
func checkVersionOrder(t *testing.T, deb, rpm string) {
	t.Helper()
	debVersion := output(t, "dpkg-deb", "--show", "--showformat", "${Version}", deb)
	rpmVersion := output(t, "rpm", "--query", "--package", "--queryformat", "%{EVR}", rpm)
	for _, release := range earlierReleases(t) {
		earlier := release + "-1"
		output(t, "dpkg", "--compare-versions", debVersion, "gt", earlier)

		isNewer := fmt.Sprintf("%%[v%q > v%q]", rpmVersion, earlier)
		if output(t, "rpm", "--eval", isNewer) != "1\n" {
			t.Errorf("rpm does not put %s after %s", rpmVersion, earlier)
		}
	}
}

// earlierReleases returns the versions in the changelog, except for the first, which is the one being built.
func earlierReleases(t *testing.T) (versions []string) {
	t.Helper()
	heading := regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+)`)
	for _, m := range heading.FindAllStringSubmatch(prose(t, "../../../../CHANGELOG.md"), -1) {
		versions = append(versions, m[1])
	}
	if len(versions) < 2 {
		t.Fatalf("the changelog has the versions %q, want at least two", versions)
	}
	return versions[1:]
}

// sourceVersion returns the version that a build has by default.
func sourceVersion(t *testing.T) string {
	t.Helper()
	source, err := os.ReadFile("../../main.go")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`var version = "(.+)"`).FindSubmatch(source)
	if found == nil {
		t.Fatal("cmd/luavs/main.go declares no version")
	}
	return string(found[1])
}
