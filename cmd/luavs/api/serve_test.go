package api

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/test/bufconn"

	"luavs/internal/metrics"
)

func TestSlowReadersKeepNobodyOutAndShareTheirMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const socketBuffer, metricsSize = 1 << 10, 100 << 10
		listener := bufconn.Listen(socketBuffer)
		var collected atomic.Int32
		collect := func(context.Context) ([]metrics.Family, error) {
			collected.Add(1)
			return []metrics.Family{{Name: "x", Help: strings.Repeat("x", metricsSize), More: oneSample}}, nil
		}
		var server sync.WaitGroup
		server.Go(func() { ServeMetrics(t.Context(), listener, collect) })
		t.Cleanup(server.Wait)
		for range maxConnections + 20 {
			beginScrape(t, listener)
		}

		text, err := io.ReadAll(beginScrape(t, listener))

		if err != nil || len(text) < metricsSize {
			t.Errorf("the last client got %d bytes and the error %v, want all %d bytes", len(text), err, metricsSize)
		}
		if got := collected.Load(); got != 1 {
			t.Errorf("the metrics were collected %d times, want once", got)
		}
	})
}

func oneSample(out *metrics.Series) { out.Add(1) }

// beginScrape requests the metrics, and returns the unread body of the response.
func beginScrape(t *testing.T, listener *bufconn.Listener) io.Reader {
	t.Helper()
	conn, err := listener.Dial()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	io.WriteString(conn, "GET /metrics HTTP/1.1\r\nHost: luavs\r\n\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	return response.Body
}
