package discovery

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
	relayBufferSize    = 16 << 10
)

// A serfSession is a connection to an agent, through a relay on loopback. Serf's client dials by itself, reads
// without a deadline or a limit, and panics if it is closed while an event arrives. It does end safely when
// its connection does, so the relay has the limits.
type serfSession struct {
	*client.RPCClient
	agent    net.Conn
	listener net.Listener
	relaying sync.WaitGroup

	// received counts the bytes since the last request or event.
	received atomic.Int64
}

// connect opens a session, unless the source is closed.
func (s *Serf) connect(ctx context.Context) (*serfSession, error) {
	if err := s.open.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, serfConnectTimeout)
	defer cancel()
	agent, err := new(net.Dialer).DialContext(ctx, "tcp", s.Agent.String())
	if err != nil {
		return nil, fmt.Errorf("%w; is the serf agent running?", err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, errors.Join(err, agent.Close())
	}

	session := &serfSession{agent: agent, listener: listener}
	session.relaying.Go(session.relay)
	stop := context.AfterFunc(ctx, session.cut)
	defer stop()
	if err := session.handshake(s.SerfOptions); err != nil {
		session.cut()
		return nil, err
	}
	return session, nil
}

// handshake connects Serf's client through the relay, and checks that the cluster is encrypted.
func (c *serfSession) handshake(o SerfOptions) error {
	rpc, err := client.ClientFromConfig(&client.Config{Addr: c.listener.Addr().String(), AuthKey: o.Auth})
	if err != nil {
		return fmt.Errorf("handshake with the agent: %w", err)
	}
	stats, err := rpc.Stats()
	if err != nil {
		rpc.Close()
		return err
	}
	isEncrypted := stats["serf"]["encrypted"] == "true"
	if !isEncrypted && !o.Insecure {
		rpc.Close()
		return errors.New("the agent has no key, so anybody could join and get your clients; " +
			"give it one with -encrypt, or set insecure = true")
	}
	c.RPCClient = rpc
	return nil
}

// relay copies between Serf's client and the agent, until the agent's connection fails or a reply is too large.
func (c *serfSession) relay() {
	inner, err := c.listener.Accept()
	c.listener.Close()
	if err != nil {
		return
	}
	defer inner.Close()
	c.relaying.Go(func() { io.Copy(c.agent, inner) })

	buffer := make([]byte, relayBufferSize)
	for {
		n, err := c.agent.Read(buffer)
		if err != nil {
			return
		}
		replySize := c.received.Add(int64(n))
		if replySize > maxSerfReply {
			return
		}
		inner.Write(buffer[:n])
	}
}

// cut ends the session, and makes its calls return.
func (c *serfSession) cut() {
	c.listener.Close()
	c.agent.Close()
	c.relaying.Wait()
}
