package admin

import (
	"bufio"
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"luavs/engine/metrics"
)

func TestSlowReadersKeepNobodyOutAndShareTheirMemory(t *testing.T) {
	var collected atomic.Int32
	client := serve(t, &Server{Metrics: func(context.Context) ([]metrics.Family, error) {
		collected.Add(1)
		return []metrics.Family{{Name: "x", More: func(out *metrics.Series) {
			for i := 0; i < 2000 && out.Under("a", string(make([]byte, 500))); i++ {
				out.Add(1)
			}
		}}}, nil
	}})
	for range maxConnections + 20 {
		c, err := net.Dial("unix", client.path)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		io.WriteString(c, "GET /metrics HTTP/1.1\r\nHost: luavs\r\n\r\n")
		if _, err := bufio.NewReader(c).ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := client.Metrics(t.Context()); err != nil || len(text) < 1e6 || collected.Load() > 3 {
		t.Errorf("%d bytes, %v; collected %d times", len(text), err, collected.Load())
	}
}
