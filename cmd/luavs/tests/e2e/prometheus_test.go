package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A real Prometheus scrapes a daemon that is on its sorry server. The alert for that must see it, and each
// panel of the Grafana dashboard must have data. Two jobs scrape the daemon, so that it looks like a pair.
func TestAlertsAndGrafanaQueries(t *testing.T) {
	servertest.Installed(t, "prometheus")
	addr := servertest.Port(t)
	daemon, _, _ := startProxy(t, writeTemp(t, reportedShop), 3, "--metrics", addr.String(), "--metrics-servers")
	reportHealth(t, daemon, "fail", "", "web1", "web2", markup)
	alerts, _ := os.ReadFile("../../../../docs/alerts.yml")
	s := servertest.New(t, servertest.Nobody)
	s.Write("alerts.yml", string(alerts))
	s.Write("prometheus.yml", fmt.Sprintf(`{global: {scrape_interval: 1s, evaluation_interval: 1s}, rule_files: [alerts.yml],
  scrape_configs: [{job_name: luavs, static_configs: [{targets: ["%v"]}]}, {job_name: other, static_configs: [{targets: ["%v"]}]},
    {job_name: peer, static_configs: [{targets: ["%[1]v"], labels: {instance: lb2}}]}]}`, addr, servertest.Port(t)))
	s.Start("prometheus", "/usr/bin/prometheus --config.file DIR/prometheus.yml --storage.tsdb.path DIR/data --web.listen-address ADDR", func() error {
		// It listens before it has opened its database, and until then it responds to queries with an error.
		return servertest.Want(strings.Contains(s.Output(), "Server is ready to receive web requests"), "Prometheus is starting")
	})

	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	text, _ := os.ReadFile("../../../../docs/grafana.json")
	if err := json.Unmarshal(text, &board); err != nil || len(board.Panels) < 20 {
		t.Fatal(err, board)
	}
	queries := []string{`ALERTS{alertname="ClientsAffected",name="shop"}`, `up{job="other"} == 0`, `count(luavs_server_failed) == 6`}
	counts := map[string]int{"Clients affected": 1, "Failed servers": 3, "Daemons that do not answer": 0} // The dead target is not ours.
	for _, panel := range board.Panels {
		for _, target := range panel.Targets {
			query := regexp.MustCompile(`\$\w+`).ReplaceAllString(strings.ReplaceAll(target.Expr, "$__rate_interval", "1m"), ".*")
			if panel.Title == "Master" {
				queries = append(queries, "absent("+query+")") // This site has no vrrp.
				continue
			}
			if want, isCounted := counts[panel.Title]; isCounted {
				query = fmt.Sprintf("(%s) == %d", query, want)
			}
			queries = append(queries, query)
			// "or vector(0)" would hide a wrong name. This site has no standby.
			names := regexp.MustCompile(`luavs_\w+`).FindAllString(target.Expr, -1)
			queries = append(queries, slices.DeleteFunc(names, func(name string) bool { return name == "luavs_server_standby" })...)
		}
	}
	for _, query := range queries {
		servertest.Await(t, func() error {
			res, err := http.PostForm("http://"+s.Addr.String()+"/api/v1/query", url.Values{"query": {query}})
			if err != nil {
				return err
			}
			defer res.Body.Close()
			var answer struct{ Data struct{ Result []any } }
			err = json.NewDecoder(res.Body).Decode(&answer)
			return servertest.Want(err == nil && len(answer.Data.Result) > 0, "%s has no result (error: %v)", query, err)
		})
	}
}
