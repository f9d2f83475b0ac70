package notify

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/textproto"
	"slices"
	"testing"
	"time"
)

func TestAFailedWarningIsResolvedOnlyIfItMayHaveArrived(t *testing.T) {
	for failure, resolutions := range map[error]int{
		errNoResponse: 1,
		&statusError{status: http.StatusGatewayTimeout}:    1,
		&net.OpError{Op: "read", Err: errors.New("reset")}: 1,

		&net.OpError{Op: "dial", Err: errors.New("refused")}: 0,
		&statusError{status: http.StatusUnauthorized}:        0,
		&textproto.Error{Code: 451}:                          0,
		&refusedError{}:                                      0,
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
		r.respond = func(context.Context, notification) error {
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
