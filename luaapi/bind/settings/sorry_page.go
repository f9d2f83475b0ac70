package settings

import (
	"errors"
	"path"
	"unicode/utf8"

	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
	"luavs/luaapi/bind/args"
)

// maxSorryPage is the size of the largest sorry page, in bytes.
const maxSorryPage = 1 << 20

// pageTypes are the types of sorry pages by the ends of their names. Others are HTML.
var pageTypes = map[string]string{".txt": "text/plain", ".json": "application/json", ".xml": "application/xml"}

// ReadSorryPage reads what clients of a service get while no server is in rotation: the file
// sorry_page, which read returns, or the address sorry_redirect. It returns nil if there is neither.
func ReadSorryPage(f *args.Fields, of ipvs.Service, read func(name string) ([]byte, error)) *sorrypage.Page {
	field := "sorry_page"
	switch {
	case f.Has("sorry_redirect") && f.Has(field):
		f.Mistake("sorry_redirect", "cannot be combined with sorry_page")
		return nil
	case f.Has("sorry_redirect"):
		field = "sorry_redirect"
	case !f.Has(field):
		return nil
	}
	value := f.String(field, "")
	if err := sorrypage.Check(of); err != nil && HasKey(of) {
		f.Mistake(field, "%v", err)
		return nil
	}
	if field == "sorry_redirect" {
		if err := sorrypage.CheckRedirect(value); err != nil {
			f.Mistake(field, "%v", err)
		}
		return &sorrypage.Page{Redirect: value}
	}
	text, err := read(value)
	switch {
	case err != nil:
	case len(text) == 0:
		err = errors.New("the file is empty")
	case len(text) > maxSorryPage:
		err = errors.New("the file is larger than 1 MiB")
	}
	if err != nil {
		f.Mistake(field, "%v", err)
	}
	return &sorrypage.Page{Text: text, Type: pageType(value, text)}
}

// pageType returns the Content-Type of a page.
func pageType(name string, text []byte) string {
	kind := pageTypes[path.Ext(name)]
	if kind == "" {
		kind = "text/html"
	}
	if utf8.Valid(text) {
		return kind + "; charset=utf-8"
	}
	return kind // the page may name its own charset
}
