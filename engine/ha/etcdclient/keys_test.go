package etcdclient

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"luavs/engine/ha/etcd"
)

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// scriptedKeys responds to requests for keys without a network, so that it also works in virtual time.
type scriptedKeys struct {
	pb.KVClient
	onRange func(*pb.RangeRequest) *pb.RangeResponse
	onTxn   func(*pb.TxnRequest) *pb.TxnResponse
}

func (s scriptedKeys) Range(_ context.Context, r *pb.RangeRequest, _ ...grpc.CallOption) (*pb.RangeResponse, error) {
	return s.onRange(r), nil
}

func (s scriptedKeys) Txn(_ context.Context, r *pb.TxnRequest, _ ...grpc.CallOption) (*pb.TxnResponse, error) {
	return s.onTxn(r), nil
}

func (s scriptedKeys) client() *Client {
	return &Client{config: Config{Prefix: "/"}, etcd: &clientv3.Client{KV: clientv3.NewKVFromKVClient(s, nil)}}
}

func at(revision int64) *pb.ResponseHeader { return &pb.ResponseHeader{Revision: revision} }

func oneKey(key string) []*mvccpb.KeyValue { return []*mvccpb.KeyValue{{Key: []byte(key)}} }

func TestAllPagesAreReadAtTheRevisionOfTheFirst(t *testing.T) {
	c := scriptedKeys{onRange: func(r *pb.RangeRequest) *pb.RangeResponse {
		if string(r.Key) == "/" {
			return &pb.RangeResponse{Header: at(7), Kvs: oneKey("/a"), More: true}
		}
		expect(t, "start of the second page", string(r.Key), "/a\x00")
		expect(t, "revision of the second page", r.Revision, 7)
		return &pb.RangeResponse{Header: at(8), Kvs: oneKey("/b")}
	}}.client()

	all, revision, err := c.List(t.Context())

	expect(t, "error", err, nil)
	expect(t, "keys", fmt.Sprint(all), fmt.Sprint([]etcd.Entry{{Key: "a"}, {Key: "b"}}))
	expect(t, "revision", revision, 7)
}

func TestAWriteWithAConditionFailsAlone(t *testing.T) {
	succeeded := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: &pb.TxnResponse{Succeeded: true}}}
	c := scriptedKeys{onTxn: func(r *pb.TxnRequest) *pb.TxnResponse {
		expect(t, "written key", string(r.Success[0].GetRequestPut().GetKey()), "/a")
		expect(t, "deleted key", string(r.Success[1].GetRequestDeleteRange().GetKey()), "/b")
		expect(t, "condition", r.Success[2].GetRequestTxn().GetCompare()[0].GetModRevision(), 3)
		return &pb.TxnResponse{Header: at(7), Responses: []*pb.ResponseOp{{}, {}, {}, succeeded}}
	}}.client()

	done, revision, err := c.Write(t.Context(), []etcd.Write{
		{Key: "a", Value: []byte("1")},
		{Key: "b"},
		{Key: "c", If: new(int64(3))},
		{Key: "d", If: new(int64(4))},
	})

	expect(t, "error", err, nil)
	expect(t, "results", fmt.Sprint(done), "[true true false true]")
	expect(t, "revision", revision, 7)
}

func TestAResponseWithoutResultsIsNotFromEtcd(t *testing.T) {
	c := scriptedKeys{onTxn: func(*pb.TxnRequest) *pb.TxnResponse { return &pb.TxnResponse{} }}.client()

	_, _, err := c.Write(t.Context(), []etcd.Write{{Key: "a"}})

	wantError(t, err, "write: the response is not from etcd")
}

// In each case the watch begins after revision 5, and etcd is at revision 6.
func TestAnAuditEndsOnlyAWatchThatMissesChanges(t *testing.T) {
	for name, tt := range map[string]struct {
		written           []*mvccpb.KeyValue
		deleted, received int64
		want              error
	}{
		"a change elsewhere":   {want: context.DeadlineExceeded},
		"a write that arrives": {written: oneKey("/a"), received: 6, want: context.DeadlineExceeded},
		"a missed write":       {written: oneKey("/a"), received: 5, want: errStalled},
		"a missed deletion":    {deleted: 1, want: errStalled},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := scriptedKeys{onRange: func(r *pb.RangeRequest) *pb.RangeResponse {
				if r.CountOnly {
					return &pb.RangeResponse{Header: at(6), Count: 3}
				}
				expect(t, name+": first revision of interest", r.MinModRevision, 6)
				return &pb.RangeResponse{Header: at(6), Count: 3 - tt.deleted, Kvs: tt.written}
			}}.client()
			var received atomic.Int64
			time.AfterFunc(auditEvery*3/2, func() { received.Store(tt.received) })
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			err := c.audit(ctx, 5, &received)

			expect(t, name, err, tt.want)
		})
	}
}
