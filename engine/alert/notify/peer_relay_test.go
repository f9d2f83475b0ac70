package notify

import (
	"context"
	"testing"
)

// A second goroutine requests this relay, so the test is short enough for the race detector.
func TestAMessageIsRelayedWhileItsReceiverHangs(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		s.lb[0].respond = func(ctx context.Context, _ Notification) error {
			<-ctx.Done()
			return ctx.Err()
		}

		s.setOpen(serviceDown("shop"))

		s.expect(promptly, "lb2 problem service-affected")
	})
}
