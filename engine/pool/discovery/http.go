package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-resty/resty/v2"

	"luavs/checks/credential"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/engine/model"
	"luavs/internal/dns"
)

// An endpoint may spread its list over pages. Requests carry credentials, so a link to another origin is never followed.

// maxPages limits the pages of a list.
const maxPages = 1000

// HTTP reads a JSON list from an HTTP endpoint. Create one with [NewHTTP].
type HTTP struct {
	options HTTPOptions
	auth    httpcheck.Auth
	client  *resty.Client

	// first is the first page of the last list, if it is reusable.
	first page
}

// HTTPOptions are the settings of an HTTP source.
type HTTPOptions struct {
	// URL has the scheme http or https.
	URL     string
	Headers map[string]string

	// Requests carry the token Bearer, or User and Password, unless they are empty.
	Bearer   string
	User     string
	Password string

	// Insecure accepts any certificate.
	Insecure bool

	// BearerFile and PasswordFile take the place of Bearer and Password.
	BearerFile, PasswordFile credential.SecretFile

	// TLS must be valid.
	TLS tlsclient.TLSSettings

	// Proxy is nil for direct connections.
	Proxy *url.URL

	Selection Selection
	Names     Names
}

// NewHTTP returns an HTTP source. It follows no redirects, and ignores the proxy settings of the
// environment.
func NewHTTP(o HTTPOptions) *HTTP {
	o.TLS.InsecureSkipVerify = o.TLS.InsecureSkipVerify || o.Insecure
	transport := tlsclient.NewClient(o.TLS).Transport(tlsclient.NewHTTPTransport(dns.Dialer{}.DialContext, o.Proxy))
	client := resty.NewWithClient(&http.Client{Transport: transport}).
		SetDisableWarn(true).
		SetHeader("User-Agent", "luavs").
		SetHeader("Accept", "application/json").
		SetHeaders(o.Headers).
		SetRedirectPolicy(resty.RedirectPolicyFunc(refuseRedirect))
	auth := httpcheck.Auth{
		User:         o.User,
		Password:     o.Password,
		PasswordFile: o.PasswordFile,
		Bearer:       o.Bearer,
		BearerFile:   o.BearerFile,
	}
	return &HTTP{options: o, auth: auth, client: client}
}

func refuseRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// A page is one reply of the endpoint.
type page struct {
	text   []byte
	header http.Header
}

// isReusable reports whether "not modified" would vouch for the whole list. An ETag covers only the body of its page,
// and that reply need not repeat the headers that announce further pages.
func (p page) isReusable() bool {
	isPaged := p.header.Get("Link") != "" || p.header.Get("X-Total-Count") != ""
	return p.header.Get("ETag") != "" && !isPaged
}

// List implements [model.Source]. It reads all pages, or fails.
func (h *HTTP) List(ctx context.Context) (model.Listing, error) {
	at, err := url.Parse(h.options.URL)
	if err != nil {
		return model.Listing{}, withoutURL(err)
	}
	r := listReader{Entries: Entries{Names: h.options.Names}, selection: h.options.Selection}
	first, err := h.request(followingName(ctx), at, h.first)
	if err != nil {
		return model.Listing{}, err
	}
	if err := h.readPages(ctx, &r, at, first); err != nil {
		return model.Listing{}, err
	}
	total, _ := strconv.Atoi(first.header.Get("X-Total-Count"))
	if total > r.items {
		return model.Listing{}, fmt.Errorf("got %d of the %d entries that X-Total-Count announces; "+
			"ask for all of them in the URL", r.items, total)
	}
	h.first = page{}
	if first.isReusable() {
		h.first = first
	}
	return r.resolve(ctx)
}

// followingName returns a context whose request resolves its host name even if a connection was kept, and closes that if
// the name has moved. Package net/http then repeats the request on a new one.
func followingName(ctx context.Context) context.Context {
	const maxAge = 0
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if got.Reused && tlsclient.HasMoved(ctx, got.Conn, dns.Dialer{}, maxAge) {
			got.Conn.Close()
		}
	}})
}

// readPages reads the page p, which came from a URL, and those that follow it.
func (h *HTTP) readPages(ctx context.Context, r *listReader, at *url.URL, p page) error {
	size := 0
	seen := map[string]bool{}
	for {
		seen[at.RequestURI()] = true
		size += len(p.text)
		if size > maxSize {
			return fmt.Errorf("the pages together are larger than %d bytes", maxSize)
		}
		if err := r.read(".json", p.text); err != nil {
			return fmt.Errorf("answer: %w", err)
		}
		next, err := nextPage(at, p.header)
		switch {
		case err != nil:
			return err
		case next == nil:
			return nil
		case seen[next.RequestURI()]:
			return fmt.Errorf("page %d links back to a page that was read", len(seen))
		case len(seen) == maxPages:
			return fmt.Errorf("more than %d pages; ask for larger ones in the URL", maxPages)
		}
		at = next
		p, err = h.request(ctx, at, page{})
		if err != nil {
			return fmt.Errorf("page %d: %w", len(seen)+1, err)
		}
	}
}

// request returns the page at a URL. If last has an ETag, the endpoint may reply that it is not modified.
func (h *HTTP) request(ctx context.Context, at *url.URL, last page) (page, error) {
	req := h.client.R().SetContext(ctx).SetDoNotParseResponse(true)
	auth, err := h.auth.Current()
	if err != nil {
		return page{}, err
	}
	if value := auth.HeaderValue(); value != "" {
		req.SetHeader("Authorization", value)
	}
	tag := last.header.Get("ETag")
	if tag != "" {
		req.SetHeader("If-None-Match", tag)
	}
	res, err := req.Get(at.String())
	if err != nil {
		return page{}, withoutURL(err)
	}
	defer res.RawBody().Close()
	switch code := res.StatusCode(); {
	case code == http.StatusNotModified && tag != "":
		return last.updated(res.Header()), nil
	case code != http.StatusOK:
		return page{}, fmt.Errorf("status %d, want 200", code)
	}
	text, err := readLimited(res.RawBody())
	if err != nil {
		return page{}, fmt.Errorf("answer: %w", err)
	}
	return page{text, res.Header()}, nil
}

// updated returns a page with the headers of the reply "not modified", which replace the earlier ones.
func (p page) updated(header http.Header) page {
	p.header = p.header.Clone()
	for _, name := range []string{"Link", "X-Total-Count"} {
		if values := header.Values(name); values != nil {
			p.header[name] = values
		}
	}
	return p
}

// withoutURL removes the URL, which may contain a token, from an error.
func withoutURL(err error) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		return outer.Err
	}
	return err
}

// The parts of a Link header (RFC 8288): a link with its parameters, and one parameter.
var (
	linkValue     = regexp.MustCompile(`<([^>]*)>((?:"(?:[^"\\]|\\.)*"|[^",<])*)`)
	linkParameter = regexp.MustCompile(`;\s*([^\s=;]+)\s*=\s*("(?:[^"\\]|\\.)*"|[^;]*)`)
)

// nextPage returns the URL of the page after the one at a URL, or nil if there is none. Requests carry
// credentials, so a page at another origin is an error.
func nextPage(at *url.URL, header http.Header) (*url.URL, error) {
	target, hasNext := nextLink(header)
	if !hasNext {
		return nil, nil
	}
	next, err := at.Parse(target)
	if err != nil {
		return nil, errors.New("the link to the next page is not a valid URL")
	}
	if origin(next) != origin(at) {
		return nil, fmt.Errorf("the next page is at another origin, %.100s; make the endpoint link to %s",
			origin(next), origin(at))
	}
	next.User = nil
	return next, nil
}

// nextLink returns the target of the first link with the relation "next".
func nextLink(header http.Header) (string, bool) {
	links := strings.Join(header.Values("Link"), ",")
	for _, match := range linkValue.FindAllStringSubmatch(links, -1) {
		target, parameters := match[1], match[2]
		if isNext(parameters) {
			return strings.TrimSpace(target), true
		}
	}
	return "", false
}

// isNext reports whether the parameters of a link have the relation "next".
func isNext(parameters string) bool {
	for _, match := range linkParameter.FindAllStringSubmatch(strings.ToLower(parameters), -1) {
		name, value := match[1], match[2]
		if name == "rel" {
			relations := strings.Fields(strings.Trim(value, `"' `))
			return slices.Contains(relations, "next")
		}
	}
	return false
}

// origin returns the scheme, host and port of a URL (RFC 6454).
func origin(u *url.URL) string {
	defaultPorts := map[string]string{"http": "80", "https": "443"}
	return u.Scheme + "://" + net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), defaultPorts[u.Scheme]))
}
