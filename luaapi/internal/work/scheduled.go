package work

import "context"

// scheduledKey is the context key that marks work which a schedule has started.
type scheduledKey struct{}

// WithScheduled returns a context that records whether a schedule has started its work, directly or through the
// work that started it. The alternative is an event or an operator.
func WithScheduled(ctx context.Context, isScheduled bool) context.Context {
	return context.WithValue(ctx, scheduledKey{}, isScheduled)
}

// IsScheduled returns what [WithScheduled] has recorded, or false.
func IsScheduled(ctx context.Context) bool {
	isScheduled, _ := ctx.Value(scheduledKey{}).(bool)
	return isScheduled
}
