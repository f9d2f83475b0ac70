package check

import (
	"fmt"
	"net/http"
	"strings"

	"luavs/internal/textfmt"
)

// A Response is what a server has sent in a run that has met the conditions of its check. It is complete, immutable,
// and shares no memory with later runs.
type Response struct {
	// Body is the body of an HTTP response, the text of a TCP server up to the end of what was expected, or a datagram.
	Body string

	// The other fields are zero except for HTTP. URL has the address of the server, and the path after any redirects.
	Status int
	URL    string

	// Header parses the header fields. It is a function because most users of a response never read them.
	Header func() http.Header
}

// CompressionNote returns what to append to the reason why a body could not be read, given its Content-Encoding. It
// returns "" if the body is not compressed.
func CompressionNote(contentEncoding string) string {
	if contentEncoding == "" || strings.EqualFold(contentEncoding, "identity") {
		return ""
	}
	const maxName = 20
	return fmt.Sprintf(" (the body is compressed with %s, which LuaVS does not decode)", textfmt.Shorten(contentEncoding, maxName))
}
