package daemon

import (
	"context"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/host"
)

// notifyingPolicy has each kind of notifier, of which only the last has no name. Each virtual server has one server.
const notifyingPolicy = `
for i, site in ipairs { "early", "brief", "long" } do
  virtual_server("10.0.0.1:" .. i) { name = site, real_server("192.168.0.1:" .. i) { name = site .. "1" } }
end
vrrp "pair" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
notify.mail { name = "mail", to = "ops@example.org", min_severity = "critical" }
notify.slack { name = "chat", url = "http://slack/", min_severity = "critical" }
notify.webhook { name = "pager", url = "http://webhook/", min_severity = "critical" }
notify.call { name = "pager", min_severity = "critical", function(m) return http.post("http://call/", { body = m.text }) end }
notify.alertmanager { name = "alerts", url = { "http://first/", "http://second/" }, min_severity = "critical", refresh = "1h" }
notify.webhook { url = "http://unnamed/", min_severity = "critical" }
`

var (
	notifierNames   = []string{"alerts", "chat", "mail", "pager"}
	pausedReceivers = []string{"call", "first", "mail", "second", "slack", "webhook"}

	// siteInMessage matches the start or the end of an outage.
	siteInMessage = regexp.MustCompile(`(?:Resolved: )?(?:early|brief|long)\b`)
)

// inboxes has what each receiver has been told of the virtual servers of notifyingPolicy.
type inboxes struct {
	mu  sync.Mutex
	got map[string][]string
}

func (in *inboxes) world() *host.Mocks {
	mail := func(_ context.Context, _ string, fields map[string]string) (check.Reply, error) {
		in.add("mail", fields["subject"])
		return check.Reply{}, nil
	}
	return &host.Mocks{HTTP: in, Call: mail}
}

func (in *inboxes) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	in.add(r.URL.Host, string(body))
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}, err
}

func (in *inboxes) add(receiver, message string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	mentions := siteInMessage.FindAllString(message, -1)
	slices.Sort(mentions)
	// A resolution mentions its virtual server in other fields too, and sorts before those.
	if strings.Contains(message, "Resolved: ") {
		mentions = mentions[:1]
	}
	in.got[receiver] = append(in.got[receiver], slices.Compact(mentions)...)
}

// expect lets time pass, and compares what the receivers of the named notifiers have got. It reports whether the other
// receiver has got anything.
func (in *inboxes) expect(t *testing.T, period time.Duration, want ...string) (unnamedHasSent bool) {
	t.Helper()
	advance(period)
	in.mu.Lock()
	defer in.mu.Unlock()
	got := maps.Clone(in.got)
	clear(in.got)
	for _, receiver := range pausedReceivers {
		if !slices.Equal(got[receiver], want) {
			t.Errorf("%s: got %q, want %q", receiver, got[receiver], want)
		}
	}
	return len(got["unnamed"]) > 0
}

// forgetRefreshes drops the repeats of an open alert to Alertmanager. A pause allows them, and whether a restart causes
// one depends on which director reports first, because lb1 saves no state.
func (in *inboxes) forgetRefreshes(site string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, receiver := range []string{"first", "second"} {
		in.got[receiver] = slices.DeleteFunc(in.got[receiver], func(message string) bool { return message == site })
	}
}

func (d *pausingDirector) command(verb string, servers ...string) {
	d.Helper()
	_, err := d.admin.Command(d.Context(), request.Command{Do: verb, Servers: servers}.From(""))
	must(d.T, err)
}

func (d *pausingDirector) expectPausedNotifiers(want []string) {
	d.Helper()
	current, err := d.admin.Stream(d.Context())
	must(d.T, err)
	var got []string
	for _, p := range current.Policies[0].Pauses {
		if p.Kind == model.PauseNotifier {
			got = append(got, p.Name)
		}
	}
	if !slices.Equal(got, want) {
		d.Errorf("the status of %s has the paused notifiers %q, want %q", d.config.Director, got, want)
	}
}

func TestEveryKindOfNotifierObeysItsPause(t *testing.T) {
	servertest.Slow(t)
	for name, disturb := range map[string]func(lb1, lb2 *pausingDirector){
		"reload": func(lb1, lb2 *pausingDirector) {
			lb1.editPolicy()
			lb2.editPolicy()
		},
		"restart": func(lb1, lb2 *pausingDirector) {
			lb1.stop()
			lb2.stop()
			lb2.start()
			lb1.start()
		},
		"failover": func(lb1, _ *pausingDirector) { lb1.stop() },
	} {
		t.Run(name, func(t *testing.T) {
			in := &inboxes{got: map[string][]string{}}
			site := pausingSite{policy: notifyingPolicy, world: in.world()}
			site.run(t, func(lb1, lb2 *pausingDirector) {
				t := lb1.T
				lb1.command(request.DoMaintenance, "early1")
				in.expect(t, time.Minute, "early")

				_, err := lb1.admin.Pause(t.Context(), request.Pause{Names: notifierNames, For: "5m"})
				must(t, err)
				lb1.command(request.DoMaintenance, "brief1", "long1")
				if unnamedHasSent := in.expect(t, time.Minute); !unnamedHasSent {
					t.Error("a notifier that is not paused has sent nothing")
				}
				disturb(lb1, lb2)
				advance(time.Minute)
				if name == "restart" {
					in.forgetRefreshes("early")
				}
				in.expect(t, 0)
				lb2.expectPausedNotifiers(notifierNames)

				lb2.command(request.DoResume, "early1", "brief1")
				in.expect(t, 3*time.Minute, "Resolved: early")
				in.expect(t, time.Minute, "long")
				lb2.expectPausedNotifiers(nil)

				lb2.command(request.DoResume, "long1")
				in.expect(t, 2*time.Minute, "Resolved: long")
			})
		})
	}
}

// editPolicy moves all declarations down by a line, and reloads the policy.
func (d *pausingDirector) editPolicy() {
	d.Helper()
	file := d.config.Policies[0]
	source, err := os.ReadFile(file)
	must(d.T, err)
	must(d.T, os.WriteFile(file, append([]byte("\n"), source...), 0o600))
	must(d.T, d.admin.Reload(d.Context()))
}

func TestAnAlertRunsAgainBeforeItPagesAfterAPause(t *testing.T) {
	servertest.Slow(t)
	in := &inboxes{got: map[string][]string{}}
	site := pausingSite{world: in.world(), policy: `
		local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" }
		vrrp "pair" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
		notify.webhook { name = "pager", url = "http://webhook/", min_severity = "critical" }
		alert "brief" { every = "2m", critical = true, function() return #web:up() < 2, "few servers" end }
		local was_drained = false
		alert "long" { every = "2m", critical = true, function()
		  was_drained = was_drained or web:find("web1").state == "draining"
		  return was_drained, "it lasts"
		end }`}
	site.run(t, func(lb1, _ *pausingDirector) {
		_, err := lb1.admin.Pause(lb1.Context(), request.Pause{Names: []string{"pager"}, For: "3m"})
		must(lb1.T, err)
		lb1.command(request.DoDrain, "web1")
		advance(3 * time.Minute)
		lb1.command(request.DoResume, "web1")
		advance(3 * time.Minute)

		in.mu.Lock()
		defer in.mu.Unlock()
		if got := in.got["webhook"]; !slices.Equal(got, []string{"long"}) {
			lb1.Errorf("got the pages %q, want only that of the alert which lasts", got)
		}
		clear(in.got)
	})
}
