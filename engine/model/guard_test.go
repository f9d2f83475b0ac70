package model

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestGuardTurnsPanicsAndTimeoutsIntoErrors(t *testing.T) {
	hang := func(ctx context.Context) error {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	synctest.Test(t, func(t *testing.T) {
		for want, run := range map[string]func(context.Context) error{
			"<nil>":               func(context.Context) error { return nil },
			"broken":              func(context.Context) error { return errors.New("broken") },
			"check panicked: odd": func(context.Context) error { panic("odd") },
			"no answer within 1s": hang,
		} {
			err := Guard(t.Context(), time.Second, "check", "answer", run)
			expect(t, "error", fmt.Sprint(err), want)
		}
	})
}
