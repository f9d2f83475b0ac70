package alertlib

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/tlsclient"
	"luavs/engine/alert/notify"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/stdlib"
)

// ErrInvalidBody says that the body function of a webhook has returned something that cannot be posted.
var ErrInvalidBody = errors.New("want a table, a string, or false to skip the message")

// readWebhook reads notify.webhook {...}. It is a [receiverReader].
func readWebhook(f *args.Fields, n *Notifier, s *notify.Settings) (to notify.Receiver, address string) {
	readBatching(f, s)
	function := f.Func("body")
	if function == nil {
		return readPost(f, n, notify.JSONBody)
	}
	return readPost(f, n, luaBody(n.holdFunction(f, function)))
}

// readSlack reads notify.slack {...}. It is a [receiverReader].
func readSlack(f *args.Fields, n *Notifier, _ *notify.Settings) (to notify.Receiver, address string) {
	return readPost(f, n, notify.SlackBody)
}

// readPost reads the fields that all HTTP notifiers have. The address is the URL.
func readPost(f *args.Fields, n *Notifier, body notify.BodyMaker) (to notify.Receiver, address string) {
	w := &notify.Webhook{URL: f.String("url", ""), Headers: f.StringMap("headers"), Body: body}
	if err := settings.CheckURL(w.URL, "https://chat.example.org/hook", "http", "https"); err != nil {
		f.Mistake("url", "%v", err)
	}

	w.Transport = readTransport(f)
	if mocks := n.host.Mocks; mocks != nil {
		w.Transport = mocks.HTTP
		if f.Value("verify") == lua.LFalse {
			w.Transport = host.Unverified{Next: w.Transport}
		}
	}
	w.Auth = settings.ReadStrictAuth(f)
	return w, w.URL
}

// readTransport reads the fields that say how to connect to an HTTP server. After a configuration error, which it
// records in f, it returns nil.
func readTransport(f *args.Fields) http.RoundTripper {
	proxy := settings.ReadProxy(f)
	client, err := tlsclient.Open(settings.ReadTrust(f))
	isInvalid := settings.NoteSettings(f, err)
	if isInvalid {
		return nil
	}
	base := tlsclient.NewHTTPTransport(dns.Dialer{}.DialContext, proxy)
	base.DisableKeepAlives = true
	return client.Transport(base)
}

// luaBody returns a [notify.BodyMaker] that calls a function of the policy.
func luaBody(call luaCaller) notify.BodyMaker {
	return func(ctx context.Context, m notify.Notification) ([]byte, error) {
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
