package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// A browser is a page in Chromium, which is driven over its debugging pipes.
type browser struct {
	t       *testing.T
	to      *os.File
	from    *os.File
	replies *bufio.Reader
	calls   int
	tab     string
	session string
	console []string
}

type object = map[string]any

func newBrowser(t *testing.T) *browser {
	theirIn, to, _ := os.Pipe()
	from, theirOut, _ := os.Pipe()
	profile, err := os.MkdirTemp("", "chromium") // its processes may write there until they are gone
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("chromium", "--headless", "--remote-debugging-pipe", "--user-data-dir="+profile, "--no-first-run",
		"--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--disable-background-networking", "--disable-component-update",
		"--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	// A browser that is killed does not remove its temporary files, and every browser writes to the home directory.
	cmd.Env = append(cmd.Environ(), "TMPDIR="+profile, "XDG_CONFIG_HOME="+profile, "XDG_CACHE_HOME="+profile)
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{theirIn, theirOut}, &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	theirIn.Close()
	theirOut.Close()
	t.Cleanup(func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		cmd.Wait()
		to.Close()
		from.Close()
		os.RemoveAll(profile)
	})
	b := &browser{t: t, to: to, from: from, replies: bufio.NewReader(from)}
	b.openTab()
	return b
}

// openTab opens an empty tab, to which all further calls go.
func (b *browser) openTab() {
	b.session = ""
	b.tab = b.call("Target.createTarget", object{"url": "about:blank"})["targetId"].(string)
	b.session = b.call("Target.attachToTarget", object{"targetId": b.tab, "flatten": true})["sessionId"].(string)
	b.call("Runtime.enable", object{})
	b.call("Log.enable", object{})
	b.resize(1440)
}

// closeTab closes a tab other than the present one, and waits until it is gone.
func (b *browser) closeTab(tab string) {
	b.call("Target.closeTarget", object{"targetId": tab})
	servertest.Await(b.t, func() error {
		return servertest.Want(b.call("Target.getTargetInfo", object{"targetId": tab}) == nil, "the tab is still open")
	})
}

// call sends a command, and keeps the errors that the page reports meanwhile, but for failed requests.
func (b *browser) call(method string, params object) object {
	b.t.Helper()
	b.calls++
	command := object{"id": b.calls, "method": method, "params": params}
	if b.session != "" {
		command["sessionId"] = b.session
	}
	text, _ := json.Marshal(command)
	b.to.Write(append(text, 0))
	b.from.SetReadDeadline(time.Now().Add(2 * time.Minute))
	for {
		text, err := b.replies.ReadBytes(0)
		if err != nil {
			b.t.Fatalf("%s: %v", method, err)
		}
		var m struct {
			ID     int
			Method string
			Result object
			Params struct{ Entry struct{ Source string } }
		}
		json.Unmarshal(text[:len(text)-1], &m)
		if m.ID == b.calls {
			return m.Result
		}
		if m.Method == "Runtime.exceptionThrown" || m.Method == "Log.entryAdded" && m.Params.Entry.Source != "network" {
			b.console = append(b.console, string(text))
		}
	}
}

// eval returns the value of an expression, or nil if it fails.
func (b *browser) eval(code string) any {
	result, _ := b.call("Runtime.evaluate", object{"expression": code, "returnByValue": true, "awaitPromise": true})["result"].(object)
	return result["value"]
}

func (b *browser) until(condition string) {
	b.t.Helper()
	servertest.Await(b.t, func() error {
		if b.eval("new Promise(requestAnimationFrame).then(() => "+condition+")") == true {
			return nil
		}
		return fmt.Errorf("not %s:\n%v\n%v", condition, b.eval("document.body.innerText"), b.console)
	})
}

func (b *browser) shows(id, text string) {
	b.t.Helper()
	b.until(fmt.Sprintf("document.getElementById(%q).textContent.includes(%q)", id, text))
}

// fill replaces the text of an input.
func (b *browser) fill(selector, text string) {
	b.t.Helper()
	b.focus(selector)
	b.eval("document.activeElement.select()")
	b.call("Input.insertText", object{"text": text})
}

// enter presses Enter on an element, after typing a text. In an input, it first waits for a forecast, as a user would.
func (b *browser) enter(selector, text string) {
	b.t.Helper()
	b.focus(selector)
	if text != "" {
		b.call("Input.insertText", object{"text": text})
	}
	b.until(`!document.activeElement.matches("input") || !document.querySelector("[aria-busy=true]")`)
	b.call("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "Enter", "windowsVirtualKeyCode": 13, "text": "\r"})
}

// toggle presses the space bar on a checkbox.
func (b *browser) toggle(selector string) {
	b.t.Helper()
	b.focus(selector)
	for _, kind := range []string{"keyDown", "keyUp"} {
		b.call("Input.dispatchKeyEvent", object{"type": kind, "key": " ", "windowsVirtualKeyCode": ' '})
	}
}

func (b *browser) focus(selector string) {
	b.t.Helper()
	b.until(fmt.Sprintf("(document.querySelector(%q).focus(), document.activeElement.matches(%[1]q))", selector))
}

// pointAt moves the mouse to the middle of an element.
func (b *browser) pointAt(selector string) {
	b.t.Helper()
	box := b.eval(fmt.Sprintf("document.querySelector(%q).getBoundingClientRect().toJSON()", selector)).(object)
	middle := func(from, to string) float64 { return (box[from].(float64) + box[to].(float64)) / 2 }
	b.call("Input.dispatchMouseEvent", object{"type": "mouseMoved", "x": middle("left", "right"), "y": middle("top", "bottom")})
	b.until(fmt.Sprintf(`document.querySelector(%q).matches(":hover")`, selector))
}

func (b *browser) resize(width int) { b.resizeTo(width, 700) }

func (b *browser) resizeTo(width, height int) {
	b.call("Emulation.setDeviceMetricsOverride", object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
}
