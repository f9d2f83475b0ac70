package discovery

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestNextPage(t *testing.T) {
	at, _ := url.Parse("https://a.example/list?page=1")
	for link, want := range map[string]string{
		``:                     "<nil>",
		`</first>; rel="prev"`: "<nil>",
		`<?page=2>;REL=Next`:   "https://a.example/list?page=2",
		`</x>; title="a, <b>; rel=next"; rel=prev, </y?a=1,2>; rel="next last"`: "https://a.example/y?a=1,2",
		`<https://u:p@A.example:443/2>; rel=next`:                               "https://A.example:443/2",

		`<http://a.example/2>; rel=next`:            "! another origin, http://a.example:80",
		`<https://a.example:8443/2>; rel=next`:      "! another origin",
		`<//b.example/2>; rel=next`:                 "! another origin",
		`<https://a.example@b.example/2>; rel=next`: "! another origin",
		`<:%>; rel=next`:                            "! not a valid URL",
	} {
		next, err := nextPage(at, http.Header{"Link": {link}})
		compare(t, fmt.Sprint(next), err, want)
	}
}

func FuzzNextPage(f *testing.F) {
	at, _ := url.Parse("https://a.example/")
	f.Add(`</2>; title="x"; rel="next"`)
	f.Fuzz(func(t *testing.T, link string) {
		next, _ := nextPage(at, http.Header{"Link": {link}})

		if next != nil && !strings.HasPrefix(strings.ToLower(next.String()), "https://a.example") {
			t.Errorf("the next page is %v, want one at the same origin", next)
		}
	})
}

// paged returns a source whose first page has an ETag and a header, and whose second page comes from a handler.
func paged(t *testing.T, header, value string, second http.HandlerFunc) *HTTP {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" {
			t.Errorf("%v was requested without the token", r.URL)
		}
		if r.URL.Path != "/1" {
			second(w, r)
			return
		}
		if r.Header.Get("If-None-Match") != "" {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		w.Header().Set("ETag", `"1"`)
		w.Header().Set(header, value)
		fmt.Fprint(w, `["::1"]`)
	}))
	t.Cleanup(server.Close)
	return NewHTTP(HTTPOptions{URL: server.URL + "/1", Bearer: "secret"})
}

const linkToSecond = `</2>; rel="next"`

func TestLaterPagesAreReadEvenIfTheFirstIsNotModified(t *testing.T) {
	lists := make(chan string, 2)
	lists <- `["::2", 7]`
	lists <- `["::3"]`
	source := paged(t, "Link", linkToSecond, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, <-lists) })
	skipped(t, listed(t, source, "[::1]:0*1 [::2]:0*1"), "entry 3: want")
	skipped(t, listed(t, source, "[::1]:0*1 [::3]:0*1"))
}

func TestPagesComeAndGoBehindAnUnchangedFirstOne(t *testing.T) {
	firstPages := make(chan http.Header, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/2" {
			fmt.Fprint(w, `["::2"]`)
			return
		}
		header := <-firstPages
		w.Header().Set("ETag", `"1"`)
		if r.Header.Get("If-None-Match") != "" {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		maps.Copy(w.Header(), header)
		fmt.Fprint(w, `["::1"]`)
	}))
	defer server.Close()
	source := NewHTTP(HTTPOptions{URL: server.URL})

	for range 2 {
		firstPages <- http.Header{"Link": {linkToSecond}}
		listed(t, source, "[::1]:0*1 [::2]:0*1")
		firstPages <- http.Header{"X-Total-Count": {"1"}}
		listed(t, source, "[::1]:0*1")
	}
}

func TestAPartOfAListIsRefused(t *testing.T) {
	linksTo := func(next func(path string) string, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Link", "<"+next(r.URL.Path)+">; rel=next")
			fmt.Fprint(w, body)
		}
	}
	back := func(string) string { return "/1" }
	onward := func(path string) string { return path + "0" }
	for want, laterPages := range map[string]http.HandlerFunc{
		"! page 2: status 404":            http.NotFound,
		"! page 2 links back":             linksTo(back, "[]"),
		"! more than 1000 pages":          linksTo(onward, "[]"),
		"! the pages together are larger": linksTo(onward, "[]"+strings.Repeat(" ", maxSize/2)),
	} {
		listed(t, paged(t, "Link", linkToSecond, laterPages), want)
	}
}

func TestAListMustBeAsLongAsAnnounced(t *testing.T) {
	listed(t, paged(t, "X-Total-Count", "1", nil), "[::1]:0*1")
	listed(t, paged(t, "X-Total-Count", "2", nil), "! got 1 of the 2 entries")
}

func TestAnotherOriginGetsNoRequest(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the other origin got a request with %v, want none", r.Header)
	}))
	defer other.Close()
	listed(t, paged(t, "Link", "<"+other.URL+">; rel=next", nil), "! the next page is at another origin")
	redirect := http.RedirectHandler(other.URL, http.StatusFound)
	listed(t, paged(t, "Link", linkToSecond, redirect.ServeHTTP), "! page 2: status 302")
}
