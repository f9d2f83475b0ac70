package notify

import (
	"errors"
	"fmt"
	"net/http"
	"net/textproto"
	"strconv"
	"strings"
	"time"
)

// This file tells from the error of a message what has become of it, and whether others may get through.

// A statusError is an HTTP response other than 2xx.
type statusError struct {
	status int

	// excerpt is the start of the body, as the function [Excerpt] formats it.
	excerpt string

	// retryAfter is the delay that the Retry-After header asks for, or zero.
	retryAfter time.Duration
}

func (e *statusError) Error() string {
	isRedirect := e.status/100 == 3
	if isRedirect {
		return fmt.Sprintf("status %d: the URL redirects; use the final URL", e.status)
	}
	return fmt.Sprintf("status %d%s", e.status, e.excerpt)
}

// ResponseError returns the error for an unsuccessful HTTP response that a [Function] has got from a URL. The notifier
// then treats it as it would that of a [Webhook].
func ResponseError(url string, status int, body string, header func(name string) string) error {
	excerpt := Excerpt(body, urlSecrets(url)...)
	return &statusError{status: status, excerpt: excerpt, retryAfter: retryAfterOf(url, header)}
}

// errMailRejected marks the error for a mail that the server has read and then refused permanently.
var errMailRejected = errors.New("the mail was rejected")

// isContentRejection reports whether a receiver has rejected the content of one message, and so may accept others.
func isContentRejection(err error) bool {
	if errors.Is(err, errMailRejected) {
		return true
	}
	response, ok := errors.AsType[*statusError](err)
	if !ok || response.retryAfter > 0 {
		return false
	}
	switch response.status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return true
	}
	return false
}

// An unsentError is a failure before any part of the message has left, such as a refused connection.
type unsentError struct{ error }

func (e unsentError) Unwrap() error { return e.error }

func isUnsent(err error) bool {
	_, ok := errors.AsType[unsentError](err)
	return ok
}

// mayHaveArrived reports whether a receiver may have acted on a message whose delivery has failed. It has not if the
// message has never left, or was refused. A status from 500 on may come from a gateway that has given up.
func mayHaveArrived(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		return response.status >= http.StatusInternalServerError
	}
	_, isMailReply := errors.AsType[*textproto.Error](err)
	_, isRefusal := errors.AsType[*refusedError](err)
	return !isUnsent(err) && !isMailReply && !isRefusal
}

// A FunctionError is the failure of a [Function], or of the function that makes the body for a [Webhook].
type FunctionError struct{ Err error }

func (e FunctionError) Error() string { return e.Err.Error() }

func (e FunctionError) Unwrap() error { return e.Err }

// mayBeUnknownIncident reports whether a resolution may have failed because its receiver has no such incident.
func mayBeUnknownIncident(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		return response.status == http.StatusNotFound
	}
	_, isFunction := errors.AsType[FunctionError](err)
	return isFunction && !policyWasReplaced(err)
}

// mayBeRefusal reports whether other messages may get through although one has failed with an error.
func mayBeRefusal(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		isClientError := response.status/100 == 4
		return isClientError && response.retryAfter == 0 && !isRateLimit(err) && !isContentRejection(err)
	}
	_, isFunction := errors.AsType[FunctionError](err)
	return isFunction && !policyWasReplaced(err)
}

// isClearRefusal reports whether a refusal shows that the receiver is not down: it has responded that something does not
// exist, or the function body has failed before anything was sent.
func isClearRefusal(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		return response.status == http.StatusNotFound || response.status == http.StatusGone
	}
	return isUnsent(err)
}

// ErrCanceled says that a round or a message was interrupted because its policy was replaced or stopped. That is no
// failure of the receiver.
var ErrCanceled = errors.New("canceled")

func policyWasReplaced(err error) bool { return errors.Is(err, ErrCanceled) }

// isTransient reports whether a receiver has responded that it is overloaded or broken for now.
func isTransient(err error) bool {
	response, ok := errors.AsType[*statusError](err)
	if !ok {
		return false
	}
	return response.status == http.StatusTooManyRequests || response.status >= http.StatusInternalServerError
}

func isRateLimit(err error) bool {
	response, ok := errors.AsType[*statusError](err)
	return ok && response.status == http.StatusTooManyRequests
}

// retryAfterOf returns the delay that the response from a URL asks for, or zero. The header names are in lower case.
func retryAfterOf(url string, header func(name string) string) time.Duration {
	unit := time.Second
	// Discord counts milliseconds, unless the URL has a version, as in /api/v10/webhooks/.
	isUnversionedDiscord := strings.Contains(url, "/api/webhooks/") && header("x-ratelimit-reset-after") != ""
	if isUnversionedDiscord {
		unit = time.Millisecond
	}
	return parseRetryAfter(header("retry-after"), unit)
}

// parseRetryAfter returns the delay that a Retry-After header asks for (RFC 9110, 10.2.3), or zero.
func parseRetryAfter(value string, unit time.Duration) time.Duration {
	date, err := http.ParseTime(value)
	if err == nil {
		delay := max(0, time.Until(date))
		return min(delay, maxRetryAfter)
	}
	// On an error, ParseUint returns zero for what is not a number, and the maximum for a number that is too large.
	// Both are the right result here.
	count, _ := strconv.ParseUint(value, 10, 32)
	return min(time.Duration(count)*unit, maxRetryAfter)
}
