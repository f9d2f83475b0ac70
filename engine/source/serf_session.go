package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/serf/client"
)

const (
	serfConnectTimeout = 5 * time.Second
	maxSerfReply       = 16 << 20
)

// A serfSession is a connection to an agent, through a relay on loopback. Serf's client dials by itself, reads
// without a deadline or a limit, and panics if it is closed while an event arrives. It does end safely when
// its connection does, so the relay has the limits.
type serfSession struct {
	*client.RPCClient
	agent    net.Conn
	listener net.Listener
	relaying sync.WaitGroup
	received atomic.Int64 // bytes since the last request or event
}

func (s *Serf) connect(ctx context.Context) (_ *serfSession, err error) {
	if err := s.open.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, serfConnectTimeout)
	defer cancel()
	c := &serfSession{}
	if c.agent, err = new(net.Dialer).DialContext(ctx, "tcp", s.Agent.String()); err != nil {
		return nil, fmt.Errorf("%w; is the serf agent running?", err)
	}
	if c.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, errors.Join(err, c.agent.Close())
	}
	c.relaying.Go(c.relay)
	defer context.AfterFunc(ctx, c.cut)()
	if err := c.greet(s.SerfOptions); err != nil {
		c.cut()
		return nil, err
	}
	return c, nil
}

func (c *serfSession) greet(o SerfOptions) (err error) {
	if c.RPCClient, err = client.ClientFromConfig(&client.Config{Addr: c.listener.Addr().String(), AuthKey: o.Auth}); err != nil {
		return fmt.Errorf("handshake with the agent: %w", err)
	}
	stats, err := c.Stats()
	if err == nil && stats["serf"]["encrypted"] != "true" && !o.Insecure {
		err = errors.New("the agent has no key, so anybody could join and get your clients; give it one with -encrypt, or set insecure = true")
	}
	if err != nil {
		c.Close()
	}
	return err
}

func (c *serfSession) relay() {
	inner, err := c.listener.Accept()
	c.listener.Close()
	if err != nil {
		return
	}
	defer inner.Close()
	c.relaying.Go(func() { io.Copy(c.agent, inner) })
	for b := make([]byte, 16<<10); ; {
		n, err := c.agent.Read(b)
		if err != nil || c.received.Add(int64(n)) > maxSerfReply {
			return
		}
		inner.Write(b[:n])
	}
}

// cut ends the session, and makes its calls return.
func (c *serfSession) cut() {
	c.listener.Close()
	c.agent.Close()
	c.relaying.Wait()
}
