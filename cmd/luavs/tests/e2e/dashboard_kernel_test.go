//go:build kernel

package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/servertest"
)

// Each director has a network namespace of its own, in which this address is free.
const directorsDashboard = "127.0.0.1:9755"

// A dashboardClient sends what the page would send to the dashboard of a director.
type dashboardClient struct {
	t      *testing.T
	client http.Client
	secret string
}

func (d *director) dashboard() *dashboardClient {
	asked := api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}}
	key, err := api.NewClient(d.luavs.socket).Keys(d.t.Context(), asked)
	if err != nil {
		d.t.Fatal(err)
	}
	_, secret, _ := strings.Cut(key.URL, "#key=")
	transport := &http.Transport{DialContext: d.dialFrom(d.name), DisableKeepAlives: true}
	return &dashboardClient{d.t, http.Client{Transport: transport}, secret}
}

func (c *dashboardClient) send(method, path, body string) (status int, reply []byte) {
	c.t.Helper()
	r, _ := http.NewRequest(method, "http://"+directorsDashboard+path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + c.secret}, "Content-Type": {"application/json"}}
	response, err := c.client.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	reply, _ = io.ReadAll(response.Body)
	return response.StatusCode, reply
}

// awaitForecast waits until the forecast of a command for http, given as JSON keys, has a text.
func (c *dashboardClient) awaitForecast(keys, text string) (f request.Forecast) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		_, reply := c.send("POST", "/v1/forecast", `{"service": "http", `+keys+`}`)
		f = request.Forecast{}
		json.Unmarshal(reply, &f)
		return servertest.Want(strings.Contains(string(reply), text), "the forecast is %s, want %q", reply, text)
	})
	return f
}

func (c *dashboardClient) confirm(keys string, shown request.Forecast, want int) {
	c.t.Helper()
	body := fmt.Sprintf(`{"service": "http", "why": "test", "forecast": %q, %s}`, shown.Fingerprint, keys)
	if status, reply := c.send("POST", "/v1/order", body); status != want {
		c.t.Fatalf("%s: got %d %s, want %d", keys, status, reply, want)
	}
}

func (c *dashboardClient) awaitCards(want string) {
	c.t.Helper()
	servertest.Await(c.t, func() error {
		var frame struct{ View summary.View }
		_, reply := c.send("GET", "/v1/outlook", "")
		json.Unmarshal(reply, &frame)
		var cards []string
		for _, l := range frame.View.Summary.Pair {
			cards = append(cards, fmt.Sprint(l.Name, " ", l.Role, " ", l.Condition))
		}
		return servertest.Want(strings.Join(cards, ", ") == want, "the cards are %+v, want %s", frame.View.Summary.Pair, want)
	})
}

func TestKernelDashboardOfAPair(t *testing.T) {
	e := newPairExample(t, func(policy string) string { return policy })
	master, backup := e.lb[0], e.lb[1]
	for _, d := range e.lb {
		d.runFlags = []string{"--dashboard", directorsDashboard}
		d.boot()
		master.awaitServing()
	}
	e.awaitSite()
	page, backupPage := master.dashboard(), backup.dashboard()
	page.awaitCards("lb1 master well, lb2 backup well")
	backupPage.awaitCards("lb2 backup well, lb1 master well")

	// A colleague on the other director takes out the other server, so the drain would leave only the sorry page.
	const drain = `"do": "drain", "server": "web1"`
	shown := page.awaitForecast(drain, "will go to 1 of 2 servers: web2")
	backup.says("exit 0", "maintenance", "web2", "--service", "http")
	current := page.awaitForecast(drain, "will go to the sorry page")
	page.confirm(drain, shown, http.StatusConflict)
	e.awaitPage("http://10.0.0.1/", "web1")
	if shown.AtRisk != "" || current.AtRisk != "http" {
		t.Errorf("%q was at risk, and now %q is", shown.AtRisk, current.AtRisk)
	}
	page.confirm(drain, current, http.StatusOK)
	e.awaitPage("http://10.0.0.1/", "temporarily unavailable")

	const resume = `"do": "resume", "server": "web1"`
	backupPage.confirm(resume, backupPage.awaitForecast(resume, "will go to 1 of 2 servers: web1"), http.StatusOK)
	e.awaitPage("http://10.0.0.1/", "web1")
}
