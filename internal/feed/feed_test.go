package feed

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

var errDown = errors.New("down")

func TestRestartsBackOffUntilARunLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		const s = time.Second
		limits := []time.Duration{0, s / 2, s, 2 * s, 4 * s, 8 * s, 10 * s, 10 * s, s / 2}
		ended, runs, failures := time.Now(), 0, 0
		Run(ctx, func(context.Context, func(int, error)) error {
			if delay, limit := time.Since(ended), limits[runs]; delay > limit || delay < limit/2 {
				t.Errorf("run %d began after %v, want %v to %v", runs, delay, limit/2, limit)
			}
			runs++
			switch runs {
			case 2:
				ended = time.Now()
				panic("a bug")
			case len(limits) - 1:
				time.Sleep(time.Minute)
			case len(limits):
				cancel()
			}
			ended = time.Now()
			return errDown
		}, func(int, error) { failures++ })
		if want := len(limits) - 1; failures != want {
			t.Errorf("%d failures were reported, want %d", failures, want)
		}
	})
}

func TestABrokenWatchIsAnErrorOnlyIfItsRestartFails(t *testing.T) {
	// A run delivers a value unless it is mute, and fails after its time. The one after the last delivers, and lasts.
	type run struct {
		isMute bool
		lasts  time.Duration
	}
	cut := run{lasts: 5 * time.Second}
	for name, tt := range map[string]struct {
		runs []run
		want string // v for a value, and e for an error
	}{
		"a proxy cuts each connection": {[]run{cut, cut, cut, cut, cut, cut}, "vvvvvvv"},
		"one early cut":                {[]run{{}}, "vv"},
		"an outage":                    {[]run{cut, {isMute: true}}, "vev"},
		"it can list, but not watch":   {[]run{{}, {}, {}}, "vvevev"},
		"the restart hangs":            {[]run{cut, {isMute: true, lasts: time.Hour}}, "ve"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			runs := append(tt.runs, run{lasts: time.Hour})
			var got string

			Run(ctx, func(ctx context.Context, publish func(string, error)) error {
				r := runs[0]
				runs = runs[1:]
				if !r.isMute {
					publish("v", nil)
				}
				select {
				case <-time.After(r.lasts):
				case <-ctx.Done():
				}
				return errDown
			}, func(value string, _ error) { got += cmp.Or(value, "e") })

			if got != tt.want {
				t.Errorf("%s: got %s, want %s", name, got, tt.want)
			}
		})
	}
}

func TestReaderGetsTheLastValueAndThenTheError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Latest[int]
		l.Publish(0, errors.New("outdated"))
		l.Publish(1, nil)
		l.Publish(2, nil)
		l.Publish(0, errDown)
		value, seen, err := l.Next(t.Context(), 0)
		if value != 2 || err != nil {
			t.Fatalf("got %d, %v; want 2", value, err)
		}
		if _, seen, err = l.Next(t.Context(), seen); err != errDown {
			t.Fatalf("got %v, want the error", err)
		}
		time.AfterFunc(time.Hour, func() { l.Publish(3, nil) })
		if value, _, err = l.Next(t.Context(), seen); value != 3 || err != nil {
			t.Fatalf("got %d, %v; want 3", value, err)
		}
	})
}

func TestFirstStopsTheWatch(t *testing.T) {
	value, err := First(t.Context(), func(ctx context.Context, publish func(int, error)) error {
		publish(1, nil)
		publish(2, nil)
		<-ctx.Done()
		return ctx.Err()
	})
	if value != 1 || err != nil {
		t.Errorf("got %d, %v; want 1", value, err)
	}
	if _, err := First(t.Context(), func(context.Context, func(int, error)) error { return nil }); err == nil {
		t.Error("a watch that published nothing gave a value")
	}
}
