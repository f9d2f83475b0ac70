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
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/stdlib"
)

// ErrSkipped says that the body function of a webhook has skipped a message. That is no failure, but it does not show
// that the receiver works either.
var ErrSkipped = errors.New("skipped, because its body function returned false")

// ErrInvalidBody says that the body function of a webhook has returned something that cannot be posted.
var ErrInvalidBody = errors.New("want a table, a string, or false to skip the message")

// A bodyMaker returns the body of the request for a message, or nil if there is nothing to post.
type bodyMaker func(context.Context, notification) ([]byte, error)

// readWebhook reads notify.webhook {...}. It is a [receiverReader].
func readWebhook(f *args.Fields, n *Notifier) (identity string) {
	readBatching(f, n)
	function := f.Func("body")
	if function == nil {
		return readPost(f, n, jsonBody)
	}
	return readPost(f, n, luaBody(n.holdFunction(f, function)))
}

// readSlack reads notify.slack {...}. It is a [receiverReader].
func readSlack(f *args.Fields, n *Notifier) (identity string) { return readPost(f, n, slackBody) }

func jsonBody(_ context.Context, m notification) ([]byte, error) { return json.Marshal(m) }

// slackEscaper escapes Slack's control characters. A message may quote a server's response, which must not be able to
// mention <!channel>.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func slackBody(_ context.Context, m notification) ([]byte, error) {
	text := slackEscaper.Replace(m.Host + ": " + m.Text)
	return json.Marshal(map[string]any{"text": text, "mrkdwn": false})
}

// luaBody returns a bodyMaker that calls a function of the policy.
func luaBody(call luaCaller) bodyMaker {
	return func(ctx context.Context, m notification) ([]byte, error) {
		var body []byte
		err := call(ctx, m, func(L *lua.LState, results []lua.LValue) (err error) {
			body, err = encodeBody(L, results)
			return err
		})
		return body, err
	}
}

// encodeBody turns the results of a Lua body function into the body of a request. Only false skips a message. Nil is an
// error, because a forgotten return statement must not silence all alerts.
func encodeBody(L *lua.LState, results []lua.LValue) ([]byte, error) {
	body, reason := firstTwo(results)
	switch body.Type() {
	case lua.LTString:
		return []byte(body.String()), nil
	case lua.LTTable:
		text, err := stdlib.EncodeJSON(L, body)
		return []byte(text), err
	}
	if lua.LVIsFalse(body) && reason != lua.LNil {
		return nil, errors.New(reason.String())
	}
	if body == lua.LFalse {
		return nil, nil
	}
	return nil, fmt.Errorf("%w, got %s", ErrInvalidBody, args.ShowType(body))
}

// A webhook posts messages to a URL.
type webhook struct {
	// url often contains a token, so it must not appear in errors.
	url      string
	headers  map[string]string
	client   *http.Client
	makeBody bodyMaker
}

// readPost reads the fields that all HTTP notifiers have, and makes n post its messages. It returns the URL.
func readPost(f *args.Fields, n *Notifier, makeBody bodyMaker) (identity string) {
	w := &webhook{url: f.String("url", ""), headers: f.StringMap("headers"), makeBody: makeBody}
	if err := settings.CheckURL(w.url, "https://chat.example.org/hook", "http", "https"); err != nil {
		f.Mistake("url", "%v", err)
	}

	transport := readTransport(f)
	if simulation := n.host.Mocks; simulation != nil {
		transport = simulation.HTTP
		if f.Value("verify") == lua.LFalse {
			transport = host.Unverified{Next: transport}
		}
	}
	w.client = &http.Client{
		Transport: authTransport{auth: settings.ReadStrictAuth(f), next: transport},
		// A redirect could drop the body, or send the credentials to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	n.sendToReceiver = w.send
	return w.url
}

func (w *webhook) send(ctx context.Context, m notification) error {
	body, err := w.makeBody(ctx, m)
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
func (w *webhook) post(ctx context.Context, body []byte) error {
	var hasConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { hasConnected.Store(true) }}

	request := resty.NewWithClient(w.client).R()
	request.SetContext(httptrace.WithClientTrace(ctx, trace))
	request.SetHeader("User-Agent", "luavs")
	request.SetHeader("Content-Type", "application/json")
	request.SetHeaders(w.headers)
	request.SetBody(body)
	// Resty would otherwise read the whole response, however large it is.
	request.SetDoNotParseResponse(true)

	response, err := request.Post(w.url)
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
func (w *webhook) statusErrorOf(response *http.Response) *statusError {
	var secrets []string
	// A simulated response has no request.
	if response.Request != nil {
		secrets = headerSecrets(response.Request.Header)
	}
	secrets = append(secrets, urlSecrets(w.url)...)

	// After a read error, the part that has arrived still helps to explain the status.
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBody))
	return &statusError{
		status:     response.StatusCode,
		excerpt:    excerpt(string(body), secrets...),
		retryAfter: retryAfterOf(w.url, response.Header.Get),
	}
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
