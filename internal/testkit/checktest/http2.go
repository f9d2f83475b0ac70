package checktest

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// Echo runs Go's HTTP server, which speaks HTTP/1 and HTTP/2, with TLS if config is not
// nil. It responds with a line about the request and the body of the request.
func Echo(t *testing.T, config *tls.Config) netip.AddrPort {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusEarlyHints)
		body, err := io.ReadAll(r.Body)
		w.Header().Set("Trailer", "X-End")
		fmt.Fprintf(w, "%s %s %s %d %v\n", r.Proto, r.Method, r.Host, len(body), err)
		w.Write(body)
		w.Header().Set("X-End", "1")
	}), Protocols: &http.Protocols{}, TLSConfig: config}
	server.Protocols.SetHTTP2(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	server.Protocols.SetHTTP1(true)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if config != nil {
			server.ServeTLS(l, "", "")
		} else {
			server.Serve(l)
		}
	}()
	t.Cleanup(func() {
		server.Close()
		<-done
	})
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// Frames returns what an HTTP/2 server sends: SETTINGS, then the frames that write
// writes.
func Frames(write func(f *http2.Framer, header func(id uint32, end bool, fields ...string))) string {
	var b bytes.Buffer
	f := http2.NewFramer(&b, nil)
	f.WriteSettings()
	write(f, func(id uint32, end bool, fields ...string) {
		var block bytes.Buffer
		e := hpack.NewEncoder(&block)
		for i := 0; i < len(fields); i += 2 {
			e.WriteField(hpack.HeaderField{Name: fields[i], Value: fields[i+1]})
		}
		f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: end})
	})
	return b.String()
}

// A HeaderWriter writes a HEADERS frame; fields are names and values in turn.
type HeaderWriter = func(id uint32, end bool, fields ...string)
