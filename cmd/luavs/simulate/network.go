package simulate

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/luaapi/bind/host"
)

// RoundTrip answers a request of the module http.
func (o outside) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body) // it is in memory
		r.Body.Close()
	}
	to := net.JoinHostPort(r.URL.Hostname(), cmp.Or(r.URL.Port(), map[string]string{"http": "80", "https": "443"}[r.URL.Scheme]))
	c := call{
		name:    "http." + strings.ToLower(r.Method),
		fields:  map[string]string{"url": r.URL.String(), "body": string(body), "addr": to, "method": r.Method},
		headers: map[string]string{"host": cmp.Or(r.Host, r.URL.Host)},
		by:      o.caller,
	}
	if socket := host.SocketOf(r); socket != "" {
		// The request does not reach a simulated server that is at the host in its URL.
		c.fields["socket"], c.fields["addr"] = socket, socket
	}
	if callFields[c.name] == nil {
		c.name = anyRequest
	}
	for name, values := range r.Header {
		c.headers[strings.ToLower(name)] = strings.Join(values, ", ")
	}
	a, err := o.await(r.Context(), c)
	host.SetContact(r.Context(), a.Contact())
	if err == nil && r.URL.Scheme == "https" && !host.IsUnverified(r) {
		err = a.Expired()
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	if r.Method == http.MethodHead {
		a.Body = nil
	}
	text := strings.NewReader(*cmp.Or(a.Body, new("")))
	return &http.Response{StatusCode: cmp.Or(a.Status, http.StatusOK), Header: a.Header, Body: io.NopCloser(text), Request: r}, nil
}

// A conn is the policy's end of a simulated connection.
type conn struct {
	net.Conn
	reply check.Reply
	send  func(data string) error
	end   func()
}

func (c conn) Handshake() error { return c.reply.Expired() }

func (c conn) Write(data []byte) (int, error) {
	if err := c.send(string(data)); err != nil {
		return 0, err
	}
	return len(data), nil
}

func (c conn) Close() error {
	c.end()
	return c.Conn.Close()
}

// maxUnread is how many texts of a server wait for the policy; further ones are lost.
const maxUnread = 64

// dial implements [host.Mocks.Dial]. Over TCP the server sends its text at once, and over UDP for each
// datagram. Rules for what the policy sends add more.
func (o outside) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	a, err := o.reply(ctx, call{name: network + ".connect", fields: map[string]string{"addr": addr}, by: o.caller})
	timesOut := a.Reach == check.Dead && network == "tcp"
	cannotConnect := a.Reach == check.Refuses || timesOut
	if err == nil && cannotConnect {
		err = a.Await(ctx)
	}
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(context.WithoutCancel(ctx))
	ours, theirs := net.Pipe()
	replies := make(chan check.Reply, maxUnread)
	if network == "tcp" {
		replies <- a
	}
	go speak(ctx, theirs, replies, network == "tcp")
	return conn{ours, a, func(data string) error {
		if o.caller.isKilled() {
			return net.ErrClosed
		}
		if ctx.Err() != nil {
			o.gap("the connection to %s was used after it was closed; a connection ends with the function call that opened it", addr)
			return net.ErrClosed
		}
		send := call{name: network + ".send", fields: map[string]string{"addr": addr, "data": data}, by: o.caller}
		o.recordCall(ctx, send)
		next, ok := o.mockedReply(send)
		if !ok && network == "udp" {
			next = a
		}
		select {
		case replies <- next:
		default:
		}
		return nil
	}, end}, nil
}

// linger is how long a server waits for more after it has said all, before it closes the connection.
const linger = 100 * time.Millisecond

func speak(ctx context.Context, to net.Conn, replies <-chan check.Reply, closes bool) {
	defer to.Close()
	var idle <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-idle:
			return
		case a := <-replies:
			if a.Await(ctx) != nil {
				return
			}
			if a.Text == "" {
				continue
			}
			io.WriteString(to, a.Text)
			if closes {
				idle = time.After(linger)
			}
		}
	}
}
