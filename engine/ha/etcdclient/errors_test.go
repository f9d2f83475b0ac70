package etcdclient

import (
	"io"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestAFailureToConnectGetsAdvice(t *testing.T) {
	for _, tt := range []struct {
		endpoint string
		err      error
		want     string
	}{
		{"http://etcd", rpctypes.ErrAuthNotEnabled, "run etcdctl auth enable"},
		{"http://etcd", rpctypes.ErrUserEmpty, "set user and password"},
		{"http://etcd", rpctypes.ErrPermissionDenied, "read and write the prefix /luavs/ "},
		{"http://etcd:2380", io.EOF, "2379 for clients"},
		{"https://etcd", io.EOF, "accepts this director's certificate"},
		{"http://etcd", io.EOF, "write https://"},
	} {
		c := &Client{endpoint: tt.endpoint, config: Config{Prefix: "/luavs/"}}

		wantError(t, c.withAdvice(tt.err), tt.want)
	}
}
