package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/go-resty/resty/v2"

	"luavs/checks/httpcheck"
)

// ErrSkipped says that the body function of a webhook has skipped a message. That is no failure, but it does not show
// that the receiver works either.
var ErrSkipped = errors.New("skipped, because its body function returned false")

// A BodyMaker returns the body of the request for a message, or nil if there is nothing to post.
type BodyMaker func(context.Context, Notification) ([]byte, error)

// JSONBody is the [BodyMaker] that posts the whole notification.
func JSONBody(_ context.Context, m Notification) ([]byte, error) { return json.Marshal(m) }

// slackEscaper escapes Slack's control characters. A message may quote a server's response, which must not be able to
// mention <!channel>.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// SlackBody is the [BodyMaker] for an incoming webhook of Slack.
func SlackBody(_ context.Context, m Notification) ([]byte, error) {
	text := slackEscaper.Replace(m.Host + ": " + m.Text)
	return json.Marshal(map[string]any{"text": text, "mrkdwn": false})
}

// A Webhook is a [Receiver] whose messages are posted to a URL.
type Webhook struct {
	// URL often contains a token, so it must not appear in errors.
	URL     string
	Headers map[string]string
	Auth    httpcheck.Auth
	Body    BodyMaker

	Transport http.RoundTripper
}

func (w *Webhook) attach(n *Notifier) { n.sendToReceiver = w.send }

func (w *Webhook) client() *http.Client {
	return &http.Client{
		Transport: authTransport{auth: w.Auth, next: w.Transport},
		// A redirect could drop the body, or send the credentials to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func (w *Webhook) send(ctx context.Context, m Notification) error {
	body, err := w.Body(ctx, m)
	if err != nil {
		return fmt.Errorf("body: %w", unsentError{err})
	}
	if body == nil {
		return ErrSkipped
	}
	ctx = context.WithValue(ctx, deliveryKey{}, m.Text)
	if err := w.post(ctx, body); err != nil {
		return fmt.Errorf("post the message: %w", err)
	}
	return nil
}

// post sends one request. The error for a response other than 2xx is a [statusError].
func (w *Webhook) post(ctx context.Context, body []byte) error {
	var hasConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { hasConnected.Store(true) }}

	request := resty.NewWithClient(w.client()).R()
	request.SetContext(httptrace.WithClientTrace(ctx, trace))
	request.SetHeader("User-Agent", "luavs")
	request.SetHeader("Content-Type", "application/json")
	request.SetHeaders(w.Headers)
	request.SetBody(body)
	// Resty would otherwise read the whole response, however large it is.
	request.SetDoNotParseResponse(true)

	response, err := request.Post(w.URL)
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		// The text of a url.Error includes the URL, which may contain a token, so only its cause is returned.
		err = urlErr.Err
	}
	if err != nil && !hasConnected.Load() {
		return unsentError{err}
	}
	if err != nil {
		return err
	}
	defer response.RawBody().Close()
	if !response.IsSuccess() {
		return w.statusErrorOf(response.RawResponse)
	}
	return nil
}

// statusErrorOf returns the error for an unsuccessful response, without any secrets of the request that it quotes.
func (w *Webhook) statusErrorOf(response *http.Response) *statusError {
	var secrets []string
	// A simulated response has no request.
	if response.Request != nil {
		secrets = headerSecrets(response.Request.Header)
	}
	secrets = append(secrets, urlSecrets(w.URL)...)

	// After a read error, the part that has arrived still helps to explain the status.
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBody))
	return &statusError{
		status:     response.StatusCode,
		excerpt:    Excerpt(string(body), secrets...),
		retryAfter: retryAfterOf(w.URL, response.Header.Get),
	}
}

// An authTransport adds credentials to every request, and reads them anew each time, because their files may have
// changed. Its client must not follow redirects, or the credentials could reach another host.
type authTransport struct {
	auth httpcheck.Auth
	next http.RoundTripper
}

// RoundTrip implements [http.RoundTripper].
func (a authTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	auth, err := a.auth.Current()
	if err != nil {
		return nil, err
	}
	if value := auth.HeaderValue(); value != "" {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", value)
	}
	return a.next.RoundTrip(r)
}

// deliveryKey is the context key that marks the requests of notifiers.
type deliveryKey struct{}

// IsDelivery reports whether ctx belongs to a request that posts a notifier's message. The simulation of luavs test
// accepts such a request without a mocked response, whereas other requests need one.
func IsDelivery(ctx context.Context) bool { return ctx.Value(deliveryKey{}) != nil }

// DeliveredText returns the text of the message that such a request posts. Unlike the body, it has no credentials.
func DeliveredText(ctx context.Context) string {
	text, _ := ctx.Value(deliveryKey{}).(string)
	return text
}
