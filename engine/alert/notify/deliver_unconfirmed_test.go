package notify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"slices"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

func TestAFailedWarningIsResolvedOnlyIfItMayHaveArrived(t *testing.T) {
	for failure, resolutions := range map[error]int{
		errNoResponse: 1,
		&statusError{status: http.StatusGatewayTimeout}:    1,
		&net.OpError{Op: "read", Err: errors.New("reset")}: 1,

		errUnreachable: 0,
		&statusError{status: http.StatusUnauthorized}: 0,
		&textproto.Error{Code: 451}:                   0,
		&refusedError{}:                               0,
	} {
		withNotifier(t, "", func(t *testing.T, r *rig) {
			r.failWith(failure)
			r.setOpen(serverDown("shop", 1))
			r.runUntil(15 * time.Second)
			r.endProblems()
			r.acceptAll()
			r.runUntil(atLength)

			for _, m := range r.mustHaveAccepted(resolutions) {
				wantContains(t, m.Kind, kindResolved)
			}
		})
	}
}

func TestAnOutageDuringASlowPageIsReportedLate(t *testing.T) {
	withNotifier(t, "batch = 1", func(t *testing.T, r *rig) {
		shop := serviceDown("shop")
		r.setOpen(shop)
		r.respond = func(context.Context, Notification) error {
			r.acceptAll()
			r.setOpen(shop, serviceDown("blog"))
			time.Sleep(20 * time.Second)
			r.setOpen(shop)
			return nil
		}
		r.runUntil(atLength)

		var got []string
		for _, m := range r.accepted {
			got = append(got, m.Kind+" "+m.Service)
		}
		if want := []string{"problem shop", "problem blog", "resolved blog"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOnlyAMessageThatHasLeftMayHaveArrived(t *testing.T) {
	takeAndClose := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	})
	untrusted := httptest.NewTLSServer(takeAndClose)
	defer untrusted.Close()
	closed := servertest.Port(t)
	relay := (&smtpRelay{tlsConfig: untrusted.TLS}).start(t)

	for declaration, want := range map[string]bool{
		fmt.Sprintf(`notify.webhook { url = %q, verify = false }`, untrusted.URL):                        true,
		fmt.Sprintf(`notify.webhook { url = %q }`, untrusted.URL):                                        false,
		fmt.Sprintf(`notify.webhook { url = "http://%v" }`, closed):                                      false,
		fmt.Sprintf(`notify.webhook { url = %q, body = function() end }`, untrusted.URL):                 false,
		fmt.Sprintf(`notify.mail { to = "a@example.org", server = "%v" }`, closed):                       false,
		fmt.Sprintf(`notify.mail { to = "a@example.org", server = %q, tls = "starttls" }`, relay.Server): false,
	} {
		r := newRig(t)
		r.mustDeclare(declaration)
		err := r.notifier.Test(t.Context())
		if err == nil || mayHaveArrived(err) != want {
			t.Errorf("%s: got %v, want a failure for which mayHaveArrived is %v", declaration, err, want)
		}
	}
}

func TestTheEndOfAWarningThatTheReceiverDoesNotKnowIsGivenUp(t *testing.T) {
	withPeers(t, 2, "batch = 1", func(s *site) {
		respondWith := func(err error) {
			for _, r := range s.lb {
				r.failWith(err)
			}
		}
		respondWith(&statusError{status: http.StatusServiceUnavailable})
		s.setOpen(serverDown("shop", 1))
		s.expect(promptly)
		s.setOpen()
		s.expect(promptly)
		respondWith(&statusError{status: http.StatusNotFound})
		s.expect(atLength)
		respondWith(nil)
		s.expect(atLength)
	})
}

func TestTheEndOfADeliveredWarningIsNeverGivenUp(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		for round := range time.Duration(2) {
			r.setOpen(serverDown("shop", 1))
			r.runUntil((2*round + 1) * atLength)
			r.failWith(FunctionError{errors.New("no ticket system")})
			r.endProblems()
			r.runUntil((2*round + 2) * atLength)
		}
		r.acceptAll()
		r.runUntil(5 * atLength)

		wantContains(t, r.mustHaveAccepted(2)[1].Kind, kindResolved)
	})
}

func TestAPairThatBeginsToSharePresumesNothingMore(t *testing.T) {
	withPeers(t, 2, "batch = 1", func(s *site) {
		backup := &s.lb[1].bench.Host.Candidate
		group := backup.Group
		backup.Group = newRig(s.t).bench.Host.Candidate.Group
		s.setOpen(serverDown("shop", 1))
		s.expect(promptly, "lb1 problem server-down")

		backup.Group = group
		s.lb[1].hotReload()
		s.expect(promptly)
		s.setOpen()
		s.expect(promptly, "lb1 resolved server-down")
		s.elect(1)
		s.expect(atLength)
	})
}
