// Command bench is the floor of make bench-checks: the json check of measure.sh with resty, but without Lua or an
// engine. It reads the addresses of the servers from servers.txt, and checks each once a second until it is stopped.
// With -smtp, it is the server for the SMTP checks instead.
//
// A check.lua is a goroutine that uses net and net/http. This program shows that those alone take 2.2 times nginx's CPU
// time with 3,000 servers. A function in a built-in check avoids that cost, because the request stays in the poller.
//
// A transport of our own would narrow the gap, but not close it. It would reimplement net.Conn and a connection pool,
// and be a third I/O path, because TLS, host names, redirects and proxies would still need the present one. Running
// checks in batches of coroutines would also need unsafe, and let one blocking call count against the batch's servers.
// Large pools save more with built-in checks, so measure check.lua against the previous release.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/go-resty/resty/v2"
)

const (
	interval = time.Second
	timeout  = time.Second

	// batches is the number of times in an interval at which checks start, as in the daemon.
	batches = 20

	// gcPercent turns Go's minimum heap of 4 MB into the daemon's 40 MB.
	gcPercent = 1000
)

func main() {
	smtpAddr := flag.String("smtp", "", "serve SMTP at this `address`")
	flag.Parse()
	if *smtpAddr != "" {
		log.Fatal(serveSMTP(*smtpAddr))
	}

	debug.SetGCPercent(gcPercent)
	list, err := os.ReadFile("servers.txt")
	if err != nil {
		log.Fatal(err)
	}
	servers := strings.Fields(string(list))
	client := resty.NewWithClient(&http.Client{Transport: &http.Transport{DisableCompression: true}})

	ticks := time.Tick(interval / batches)
	for batch := 0; ; batch = (batch + 1) % batches {
		<-ticks
		for i := batch; i < len(servers); i += batches {
			go func() {
				err := check(client, servers[i])
				if err != nil {
					log.Printf("%s is down: %v", servers[i], err)
				}
			}()
		}
	}
}

// check returns an error unless the health page of a server has the status "ok".
func check(client *resty.Client, server string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	response, err := client.R().SetContext(ctx).Get("http://" + server + "/health")
	if err != nil {
		return err
	}
	var page map[string]any
	err = json.Unmarshal(response.Body(), &page)
	if err != nil {
		return err
	}
	if page["status"] != "ok" {
		return fmt.Errorf("the status is %v", page["status"])
	}
	return nil
}
