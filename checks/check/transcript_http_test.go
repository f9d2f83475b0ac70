package check

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
)

func TestARequestWithoutABodyMentionsNone(t *testing.T) {
	got := record(t, func(out *Transcript) {
		out.Connecting(netip.MustParseAddrPort("192.0.2.1:80"))
		out.Request(http.MethodGet, "web", "/", nil, 0)
	})
	const want = "* connecting to 192.0.2.1:80\n> GET /\n> Host: web\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAResponseIsShownWithoutCredentials(t *testing.T) {
	tests := []struct{ header, value, want string }{
		{"Set-Cookie", "id=hunter2", "Set-Cookie: hidden"},
		{"Location", "https://user:hunter2@web/", "https://"},
		{"Location", "/login?token=hunter2", "/login"},
		{"Location", "/login?token=hunter2&next=https://web/", "/login"},
		{"Location", "//user:hunter2@web/", "@web/"},
		{"Link", "https://web/?page=2", "https://web/?page=2"},
	}
	for _, tt := range tests {
		response := &http.Response{Header: http.Header{tt.header: {tt.value}}}
		got := record(t, func(out *Transcript) { out.Response(response) })
		if strings.Contains(got, "hunter2") || !strings.Contains(got, tt.want) {
			t.Errorf("got %q, want %q and no secret", got, tt.want)
		}
	}
}
