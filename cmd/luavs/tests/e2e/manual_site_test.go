package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// makeDocs runs make docs with further variables, and returns the directory of the site.
func makeDocs(t *testing.T, variables ...string) (site, output string, err error) {
	site = filepath.Join(t.TempDir(), "site")
	args := append([]string{"-C", "../../../..", "docs", "SITE=" + site}, variables...)
	out, err := exec.Command("make", args...).CombinedOutput()
	return site, string(out), err
}

func TestExtendedManualCanBeSearchedWithoutANetwork(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make", "mkdocs", "chromium")
	site, output, err := makeDocs(t)
	if err != nil {
		t.Fatalf("make docs: %v\n%s", err, output)
	}
	const (
		navigation = `.md-nav--primary a[href$="troubleshooting.html"]`
		contents   = `.md-nav--secondary a[href="#slow-start"]`
		bestResult = `.md-search-result__item:first-child a[href*="vrrp.html"][href$="#gratuitous-arp"]`
		remoteFile = `[src*="//"], link[href*="//"]`
	)
	element := func(selector string) string { return "document.querySelector('" + selector + "')" }

	b := newBrowser(t)
	b.call("Page.navigate", object{"url": "file://" + site + "/docs/reference/virtual-servers.html"})
	b.until(`document.readyState == "complete" && ` + element(navigation) + " != null")
	b.until(element(contents) + " != null")
	b.focus(".md-search__input")
	b.call("Input.insertText", object{"text": "gratuitous ARP"})
	b.call("Input.dispatchKeyEvent", object{"type": "keyUp", "key": "P"})
	b.until(element(bestResult) + " != null")
	b.eval(element(bestResult) + ".click()")
	b.shows("gratuitous-arp", "Gratuitous ARP")

	if remote := b.eval(element(remoteFile) + "?.outerHTML"); remote != nil {
		t.Errorf("the page loads %v from the network", remote)
	}
	if len(b.console) > 0 {
		t.Errorf("the browser reports errors: %v", b.console)
	}
}

func TestExtendedManualWithBrokenLinksDoesNotBuild(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make", "mkdocs")
	for link, want := range map[string]string{"gone.md": "gone.md", "docs/README.md#gone": "no such heading"} {
		dir := t.TempDir()
		err := os.Mkdir(filepath.Join(dir, "docs"), 0o700)
		if err != nil {
			t.Fatal(err)
		}
		checktest.Write(t, filepath.Join(dir, "docs/README.md"), []byte("# Index"))
		checktest.Write(t, filepath.Join(dir, "README.md"), []byte("[link]("+link+")"))

		_, output, err := makeDocs(t, "MANUAL="+dir+"/.")

		if err == nil || !strings.Contains(output, want) {
			t.Errorf("a link to %s: want a failure with %q, got %v and\n%s", link, want, err, output)
		}
	}
}
