package etcdclient

import (
	"context"
	"errors"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"luavs/engine/ha/etcd"
)

// LeaseGrant uses the TTL as the ID.
func (*member) LeaseGrant(_ context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	return &pb.LeaseGrantResponse{ID: r.TTL}, nil
}

func (*member) LeaseRevoke(context.Context, *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return nil, rpctypes.ErrGRPCLeaseNotFound
}

func TestALeaseIsRequestedInSeconds(t *testing.T) {
	lease, err := dial(t, newMember(t).url).Grant(patient(t), time.Minute)

	expect(t, "error", err, nil)
	expect(t, "seconds", lease, 60)
}

func TestAnExpiredLeaseCanBeRevokedButNotRenewed(t *testing.T) {
	m := newMember(t)
	m.hasExpired.Store(true)
	c := dial(t, m.url)

	expect(t, "a renewal fails with ErrExpired", errors.Is(c.Renew(patient(t), 1), etcd.ErrExpired), true)
	expect(t, "error of revoking", c.Revoke(patient(t), 1), nil)
}
