package etcdclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"luavs/engine/ha/etcd"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// A member is a server that fails in ways that a real etcd does not on demand. Package sharetest has the
// tests with a real one.
type member struct {
	pb.UnimplementedAuthServer
	pb.UnimplementedKVServer
	pb.UnimplementedLeaseServer
	pb.UnimplementedWatchServer

	url              string
	stop             func()
	logins, refusals atomic.Int64
	valueSize        atomic.Int64
	leaderless       atomic.Bool
	hasExpired       atomic.Bool
}

func newMember(t *testing.T) *member {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	m := &member{url: "http://" + listener.Addr().String(), stop: server.Stop}
	pb.RegisterAuthServer(server, m)
	pb.RegisterKVServer(server, m)
	pb.RegisterLeaseServer(server, m)
	pb.RegisterWatchServer(server, m)
	go server.Serve(listener)
	t.Cleanup(m.stop)
	return m
}

func (m *member) refusal(ctx context.Context) error {
	if m.leaderless.Load() && metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey) != nil {
		m.refusals.Add(1)
		return rpctypes.ErrGRPCNoLeader
	}
	return nil
}

func (m *member) key() *mvccpb.KeyValue {
	return &mvccpb.KeyValue{Value: make([]byte, m.valueSize.Load())}
}

func (m *member) Authenticate(context.Context, *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	m.logins.Add(1)
	return &pb.AuthenticateResponse{Token: "token"}, nil
}

func (m *member) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	isAudit := r.CountOnly
	if isAudit {
		return &pb.RangeResponse{}, nil
	}
	return &pb.RangeResponse{Kvs: []*mvccpb.KeyValue{m.key()}}, m.refusal(ctx)
}

func (m *member) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	if err := m.refusal(stream.Context()); err != nil {
		return err
	}
	if m.hasExpired.Load() {
		return stream.Send(&pb.LeaseKeepAliveResponse{})
	}
	return stream.Send(&pb.LeaseKeepAliveResponse{TTL: 5})
}

func (m *member) Watch(stream pb.Watch_WatchServer) error {
	if err := m.refusal(stream.Context()); err != nil {
		return err
	}
	err := stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{{Kv: m.key()}}})
	<-stream.Context().Done()
	return err
}

func config(url string) Config {
	return Config{Endpoints: []string{url}, User: "lb", Password: "s3cret", Prefix: "/"}
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func dial(t *testing.T, url string) *Client {
	t.Helper()
	c, err := dialFirst(patient(t), config(url))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func stopWatching([]etcd.Entry) error { return errors.New("a change arrived") }

func TestRenewalsNeedNoFurtherLogin(t *testing.T) {
	m := newMember(t)
	err := dial(t, m.url).Renew(patient(t), 1)
	if err != nil || m.logins.Load() != 1 {
		t.Errorf("got %d logins and the error %v, want one login and no error", m.logins.Load(), err)
	}
}

func TestAnInvalidTokenIsReplacedOnce(t *testing.T) {
	m := newMember(t)
	requests := 0

	err := dial(t, m.url).call(patient(t), func(ctx context.Context) error {
		requests++
		sent, _ := metadata.FromOutgoingContext(ctx)
		expect(t, "token", fmt.Sprint(sent.Get(rpctypes.TokenFieldNameGRPC)), "[token]")
		return rpctypes.ErrGRPCInvalidAuthToken
	})

	wantError(t, err, "invalid auth token")
	expect(t, "requests", requests, 2)
	expect(t, "logins", m.logins.Load(), 2)
}

func TestDialSkipsAMemberThatIsDown(t *testing.T) {
	m := newMember(t)
	both := config("http://" + servertest.Port(t).String())
	both.Endpoints = append(both.Endpoints, m.url)

	c, err := dialFirst(patient(t), both)

	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	expect(t, "endpoint", c.endpoint, m.url)
}

func TestCallsDoNotWaitForADeadMember(t *testing.T) {
	m := newMember(t)
	c := dial(t, m.url)
	ctx := patient(t)

	stopMember := func([]etcd.Entry) error {
		m.stop()
		return nil
	}
	wantError(t, c.Watch(ctx, 0, stopMember), "watch: ")
	wantError(t, c.Renew(ctx, 1), "renew: ")
	_, _, err := c.List(ctx)
	wantError(t, err, "read: ")
	if ctx.Err() != nil {
		t.Error("a call waited for its deadline, want each to fail immediately")
	}
}

func TestCallsDoNotRetryAMemberWithoutALeader(t *testing.T) {
	m := newMember(t)
	c := dial(t, m.url)
	ctx := patient(t)

	m.leaderless.Store(true)
	wantError(t, c.Watch(ctx, 0, stopWatching), "watch: no leader")
	wantError(t, c.Renew(ctx, 1), "renew: no leader")
	_, _, err := c.List(ctx)
	wantError(t, err, "read: no leader")
	if n := m.refusals.Load(); n != 3 {
		t.Errorf("got %d requests, want one for each of the 3 calls", n)
	}
}

func TestResponsesHaveASizeLimit(t *testing.T) {
	m := newMember(t)
	c := dial(t, m.url)
	ctx := patient(t)

	m.valueSize.Store(5 << 20) // above the default of gRPC
	wantError(t, c.Watch(ctx, 0, stopWatching), "a change arrived")
	m.valueSize.Store(maxMessage)
	wantError(t, c.Watch(ctx, 0, stopWatching), "larger than max")
	_, _, err := c.List(ctx)
	wantError(t, err, "larger than max")
}

func TestDialSaysWhatIsWrong(t *testing.T) {
	web := httptest.NewUnstartedServer(http.NotFoundHandler())
	web.Config.Protocols = new(http.Protocols)
	web.Config.Protocols.SetUnencryptedHTTP2(true)
	web.Start()
	defer web.Close()
	for want, url := range map[string]string{
		"connection refused":            "http://" + servertest.Port(t).String(),
		"the response is not from etcd": web.URL,
	} {
		_, err := dialFirst(patient(t), config(url))
		wantError(t, err, "etcd "+url+": connect: "+want)
	}

	ctx, cancel := context.WithTimeoutCause(t.Context(), 50*time.Millisecond, errors.New("no answer in time"))
	defer cancel()
	_, err := dialFirst(ctx, config("http://"+checktest.Serve(t, checktest.Hold).String()))
	wantError(t, err, "connect: no answer in time")
}

// It runs in a process of its own, because gRPC reads the environment and takes stderr only once.
func TestTheClientIgnoresProxiesAndPrintsNothing(t *testing.T) {
	if os.Getenv("LUAVS_TEST_CHILD") == "" {
		child := exec.Command(os.Args[0], "-test.run", t.Name())
		child.Env = []string{"LUAVS_TEST_CHILD=1", "HTTPS_PROXY=http://" + servertest.Port(t).String()}
		out, err := child.CombinedOutput()
		if err != nil || !strings.HasPrefix(string(out), "PASS") {
			t.Errorf("the test ended with %v and printed %q, want it to pass in silence", err, out)
		}
		return
	}
	// 0.0.0.0 also means loopback, but is not exempt from proxies.
	dial(t, strings.Replace(newMember(t).url, "127.0.0.1", "0.0.0.0", 1))

	complaining := checktest.Serve(t, func(c *net.TCPConn) {
		frames := http2.NewFramer(c, c)
		frames.WriteSettings()
		frames.WriteGoAway(0, http2.ErrCodeEnhanceYourCalm, []byte("too_many_pings")) // gRPC logs this
		checktest.Hold(c)
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := dialFirst(ctx, config("http://"+complaining.String()))
	wantError(t, err, "connect: ")
}
