package host

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"luavs/internal/textfmt"
)

// All policies share the log, so the rate of each one's lines is limited, and so is their size.

// A policy that logs more than this loses lines, because all policies share the log
// and its disk.
const (
	LogBurst = 1000 // lines at once
	logRate  = 100  // lines a second, after that
)

// rateLimitHandler passes on a policy's log lines up to a rate. It drops the others,
// and logs how many it dropped before the next line that passes, at most once a minute.
type rateLimitHandler struct {
	slog.Handler
	rate *tokenBucket // shared with the handlers that WithAttrs and WithGroup return
}

// tokenBucket counts the lines that may still be logged.
type tokenBucket struct {
	mu      sync.Mutex
	left    float64
	last    time.Time
	dropped int
	told    time.Time // of dropped lines
}

// RateLimited returns a handler that passes on the lines of one policy up to a rate.
func RateLimited(h slog.Handler) slog.Handler {
	return rateLimitHandler{h, &tokenBucket{left: LogBurst}}
}

// Handle implements [slog.Handler].
func (h rateLimitHandler) Handle(ctx context.Context, r slog.Record) error {
	ok, dropped := h.rate.take(time.Now())
	if !ok {
		return nil
	}
	if dropped > 0 {
		lost := slog.NewRecord(r.Time, slog.LevelWarn, "log lines dropped; this policy logs too much", 0)
		lost.Add("lines", dropped, "most_per_second", logRate)
		if err := h.Handler.Handle(ctx, lost); err != nil {
			return err
		}
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (h rateLimitHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return rateLimitHandler{h.Handler.WithAttrs(attrs), h.rate}
}

// WithGroup implements [slog.Handler].
func (h rateLimitHandler) WithGroup(name string) slog.Handler {
	return rateLimitHandler{h.Handler.WithGroup(name), h.rate}
}

// take reports whether a line may be logged, and how many were dropped since the last one.
func (r *tokenBucket) take(now time.Time) (ok bool, dropped int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.last.IsZero() {
		r.left = min(LogBurst, r.left+now.Sub(r.last).Seconds()*logRate)
	}
	r.last = now
	if r.left < 1 {
		r.dropped++
		return false, 0
	}
	r.left--
	if r.dropped > 0 && now.Sub(r.told) >= time.Minute {
		dropped, r.dropped, r.told = r.dropped, 0, now
	}
	return true, dropped
}

// MaxMessage bounds a log message and each of its values, in bytes.
const MaxMessage = 8 << 10

// Clip cuts a text to MaxMessage.
func Clip(text string) string {
	if len(text) > MaxMessage {
		return textfmt.Cut(text, MaxMessage) + "..."
	}
	return text
}
