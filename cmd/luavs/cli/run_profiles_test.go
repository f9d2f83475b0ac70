package cli_test

import (
	"net/http"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestOnlyTheAdminSocketServesProfiles(t *testing.T) {
	metrics, dashboard := servertest.Port(t).String(), servertest.Port(t).String()
	socket, _ := startDaemon(t, `virtual_server "10.0.0.1:80" { real_server "127.77.1.1:80" }`, 1,
		"--metrics", metrics, "--dashboard", dashboard)
	local := socketClient(socket)

	for _, c := range []struct {
		client        *http.Client
		host, profile string
		isServed      bool
	}{
		{local, "luavs", "", true},
		{local, "luavs", "heap", true},
		{local, "luavs", "profile?seconds=1", true},
		{local, "luavs", "cmdline", false},
		{http.DefaultClient, metrics, "heap", false},
		{http.DefaultClient, dashboard, "heap", false},
	} {
		url := "http://" + c.host + "/debug/pprof/" + c.profile
		res, err := c.client.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		if isServed := res.StatusCode == http.StatusOK; isServed != c.isServed {
			t.Errorf("%s: unexpected status %s", url, res.Status)
		}
	}
}
