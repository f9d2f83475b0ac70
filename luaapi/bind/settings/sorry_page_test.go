package settings

import (
	"testing"

	"luavs/internal/testkit/fieldtest"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

var pages = map[string][]byte{
	"a.html": []byte("Sorry"), "a.txt": []byte("Sorry"), "latin.html": {0xe9},
	"empty": nil, "largest": make([]byte, 1<<20), "huge": make([]byte, 1<<20+1),
}

// readPageType returns the type of a virtual server's sorry page.
func readPageType(f *args.Fields) string {
	readFile := func(name string) ([]byte, error) { return pages[name], nil }
	page := ReadSorryPage(f, ipvs.Service{ServiceKey: ReadKey(f)}, readFile)
	if page == nil {
		return "none"
	}
	return page.Type
}

const webService = `addr = "10.0.0.1:80", `

func TestTheTypeOfASorryPage(t *testing.T) {
	fieldtest.WantValues(t, readPageType, map[string]string{
		webService:                               "none",
		webService + `sorry_page = "a.html"`:     "text/html; charset=utf-8",
		webService + `sorry_page = "a.txt"`:      "text/plain; charset=utf-8",
		webService + `sorry_page = "latin.html"`: "text/html",
	})
}

func TestWhichSorryPagesAreValid(t *testing.T) {
	fieldtest.WantMistakes(t, readPageType, map[string]string{
		webService + `sorry_page = "largest"`:                      "",
		webService + `sorry_page = "huge"`:                         "larger than 1 MiB",
		webService + `sorry_page = "empty"`:                        "is empty",
		webService + `sorry_page = "a.html", protocol = "udp"`:     `"sorry_page"`,
		webService + `sorry_page = "a.html", sorry_redirect = "/"`: "cannot be combined",
		webService + `sorry_redirect = "https://example.org/"`:     "",
		`sorry_page = "a.html", protocol = "udp"`:                  `"addr": is missing`,
	})
}
