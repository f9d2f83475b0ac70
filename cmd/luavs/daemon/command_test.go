package daemon

import (
	"context"
	"errors"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
)

// withMissingPeer runs a test on a director whose VIP "web" has lost its VRRP peer.
func withMissingPeer(t *testing.T, test func(r *rig)) {
	provoke(t, problem.PeerGone, func(r *rig, setBroken func(bool)) {
		setBroken(true)
		advance(2 * time.Minute)
		test(r)
	})
}

func TestACancelledResumeDoesNotForgetAMissingPeer(t *testing.T) {
	withMissingPeer(t, func(r *rig) {
		ctx, cancel := context.WithCancel(r.Context())
		cancel()

		_, err := r.runCommand(ctx, request.Command{Do: request.DoResume, Server: "web"}.From(""))
		advance(time.Minute)

		if !errors.Is(err, context.Canceled) {
			r.Errorf("got the error %v, want %v", err, context.Canceled)
		}
		r.expect("after the resume", problem.PeerGone, ongoing)
	})
}

// Release 0.4.0 accepts this command, so scripts may rely on it.
func TestAResumeThatNamesAServiceStillForgetsAMissingPeer(t *testing.T) {
	withMissingPeer(t, func(r *rig) {
		_, err := r.runCommand(r.Context(), request.Command{Do: request.DoResume, Server: "web", Service: "shop"}.From(""))
		advance(time.Minute)

		if err != nil {
			r.Fatalf("got the error %v, want none", err)
		}
		if missing := r.vips.Status()[0].Missing; len(missing) > 0 {
			r.Errorf("got the missing peers %v, want none", missing)
		}
	})
}
