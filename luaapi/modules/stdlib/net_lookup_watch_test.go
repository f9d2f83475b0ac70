package stdlib

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-resty/resty/v2"
)

func TestATimeoutSaysWhetherDNSIsToBlame(t *testing.T) {
	for host, want := range map[string]string{
		"slow.test": "no complete answer within 1s; DNS has not resolved slow.test",
		"localhost": "no complete answer within 1s",
	} {
		t.Run(host, func(t *testing.T) {
			// The request ends as soon as it waits for either server, so the test does not depend on time.
			ctx, giveUp := context.WithCancel(t.Context())
			defer giveUp()
			hang := func() {
				giveUp()
				<-t.Context().Done()
			}
			web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { hang() }))
			t.Cleanup(web.Close)
			resolver := &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
				hang()
				return nil, net.ErrClosed
			}}
			dialer := &net.Dialer{Resolver: resolver}
			request := &httpRequest{
				method:  http.MethodGet,
				url:     strings.Replace(web.URL, "127.0.0.1", host, 1),
				timeout: time.Second,
				client:  resty.New().SetTransport(&http.Transport{DialContext: dialer.DialContext}),
			}

			response, err := request.send(ctx)

			if err == nil {
				response.Body.Close()
				t.Fatal("the request succeeded")
			}
			if got := request.reason(context.DeadlineExceeded).Error(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
