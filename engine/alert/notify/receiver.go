package notify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"luavs/internal/clock/pausable"
)

// A Receiver is where the messages of a notifier go: a [Mail], a [Webhook] or a [Function].
type Receiver interface {
	// attach gives a notifier its way to send.
	attach(*Notifier)
}

// A Function is a [Receiver] that is called with each message. It returns its own failure as a [FunctionError].
type Function func(context.Context, Notification) error

func (f Function) attach(n *Notifier) { n.sendToReceiver = f }

const sendTimeout = 30 * time.Second

var errNoResponse = fmt.Errorf("the receiver did not respond within %v", sendTimeout)

// sendContext returns the context for sending one message. It ignores the cancellation of ctx by a reload, because the
// next version of the policy could not know whether an interrupted message has arrived.
func sendContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return pausable.WithTimeout(pausable.Start(context.WithoutCancel(ctx)), sendTimeout, errNoResponse)
}

// sendWithSender fills in the host and the policy that a message comes from, and sends it. If ctx ends first, it
// returns the cause of the cancellation, such as errNoResponse, which says more than the error of the connection.
func (n *Notifier) sendWithSender(ctx context.Context, m Notification) error {
	// The host name is only displayed, so a message without it is better than none.
	m.Host, _ = os.Hostname()
	m.Policy = n.env.Policy

	err := n.sendToReceiver(ctx, m)
	if err == nil || ctx.Err() == nil {
		return err
	}
	cause := context.Cause(ctx)
	lackedLink := errors.Is(cause, errLinkIsBack) || n.isOffline()
	if lackedLink && isUnsent(err) {
		// Only a page that is known not to have left can be dropped.
		return unsentError{cause}
	}
	return cause
}

// Test sends a message that says it is a test. It returns [ErrSkipped] if the policy skips that message.
func (n *Notifier) Test(ctx context.Context) error {
	ctx, cancel := pausable.WithTimeout(pausable.Start(ctx), sendTimeout, errNoResponse)
	defer cancel()

	test := n.ownOrigin().oneOffAlert(kindTest, "Test of "+n.settings.Kind)
	m := notificationOf(test)
	m.Text = "This is a test of " + n.String() + ". No action is needed."
	return n.sendWithSender(ctx, m)
}
