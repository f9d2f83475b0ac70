package work

import "context"

// policyFunctionKey is the context key that says whether work goes back to a call of a policy function.
type policyFunctionKey struct{}

// WithinPolicyFunction returns the context for a call of a policy function.
func WithinPolicyFunction(ctx context.Context) context.Context {
	return context.WithValue(ctx, policyFunctionKey{}, true)
}

// IsOfPolicyFunction reports whether a context is that of a policy function, or of a task or timer that goes back to one.
func IsOfPolicyFunction(ctx context.Context) bool { return ctx.Value(policyFunctionKey{}) != nil }
