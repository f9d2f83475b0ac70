package httpcheck

import (
	"bytes"

	"luavs/checks/check"
)

// A framing says how the end of a body is found (RFC 9112, 6.3).
type framing uint8

// The framings.
const (
	untilClose framing = iota // the connection closes
	byLength                  // after so many bytes
	chunked                   // between sizes, the last of which is 0
	noBody                    // none follows
)

// A bodyParser parses a body as it arrives and keeps its first bytes.
type bodyParser struct {
	framing framing
	left    int64 // bytes to come with byLength
	chunks  chunkParser

	limit int    // bytes that are read
	total int    // bytes so far, at most limit
	keep  bool   // whether their text is needed
	kept  []byte // the bytes
}

// begin prepares b for the body of a response. It discards the kept bytes of an earlier
// one and reuses their memory.
func (b *bodyParser) begin(h *headerParser, method string, limit int, keep bool) {
	*b = bodyParser{limit: limit, keep: keep, kept: b.kept[:0]}
	switch {
	case method == "HEAD" || h.status < 200 || h.status == 204 || h.status == 304:
		b.framing = noBody
	case h.chunked:
		b.framing = chunked
	case h.length >= 0:
		b.framing, b.left = byLength, h.length
	}
}

// complete reports whether the body has ended or its limit is reached.
func (b *bodyParser) complete() bool {
	switch {
	case b.framing == noBody || b.total == b.limit:
		return true
	case b.framing == byLength:
		return b.left == 0
	case b.framing == chunked:
		return b.chunks.state == chunksDone
	}
	return false
}

// read parses the data that has arrived.
func (b *bodyParser) read(data []byte) error {
	switch b.framing {
	case untilClose:
		b.add(data)
	case byLength:
		n := min(int64(len(data)), b.left)
		b.add(data[:n])
		b.left -= n
	case chunked:
		return b.chunks.read(data, b)
	}
	return nil
}

// add counts bytes of the body itself, and keeps them if they are wanted.
func (b *bodyParser) add(data []byte) {
	data = data[:min(len(data), b.limit-b.total)]
	b.total += len(data)
	if b.keep {
		b.kept = append(b.kept, data...)
	}
}

// Limits of the chunked coding, in bytes: a line with a size, or all trailing fields; and
// what is not part of the body. The latter does not count 16 bytes for each chunk and twice
// its size.
const (
	maxChunkLine     = 4 << 10
	maxChunkOverhead = 16 << 10
)

// A chunkState is the part of the chunked coding that comes next.
type chunkState uint8

// The states.
const (
	chunkSize chunkState = iota
	chunkData
	chunkEnd // the CRLF behind the data
	chunkTrailer
	chunksDone
)

// A chunkParser decodes the chunked coding (RFC 9112, 7.1).
type chunkParser struct {
	state    chunkState
	left     uint64 // of the chunk
	overhead int64  // bytes beside the body, above what is tolerated
	partial  []byte // an incomplete line
}

// read decodes data and adds the bytes of the body to it.
func (c *chunkParser) read(data []byte, to *bodyParser) error {
	for len(data) > 0 && c.state != chunksDone && to.total < to.limit {
		if c.state == chunkData {
			n := min(uint64(len(data)), c.left)
			to.add(data[:n])
			data = data[n:]
			c.left -= n
			if c.left == 0 {
				c.state = chunkEnd
			}
			continue
		}
		// One line at a time: lines are short and rarely split.
		n := len(data)
		if end := bytes.IndexByte(data, '\n'); end >= 0 {
			n = end + 1
		}
		c.partial = append(c.partial, data[:n]...)
		data = data[n:]
		if err := c.line(); err != nil {
			return check.Faultf(check.Protocol, "body after %d bytes: %s", to.total, err.Error())
		}
	}
	return nil
}

// line handles the partial line if it is complete.
func (c *chunkParser) line() error {
	switch c.state {
	case chunkEnd:
		if want := []byte("\r\n"); !bytes.HasPrefix(want, c.partial) {
			return check.Faultf(check.Protocol, "no line end after a chunk")
		} else if len(c.partial) < len(want) {
			return nil
		}
		c.state = chunkSize
	case chunkTrailer:
		return c.trailer()
	case chunkSize:
		switch {
		case len(c.partial) > maxChunkLine:
			return check.Faultf(check.Protocol, "header line too long")
		case !bytes.HasSuffix(c.partial, []byte("\n")):
			return nil
		}
		if err := c.size(); err != nil {
			return err
		}
	}
	c.partial = c.partial[:0]
	return nil
}

// size parses a line such as "1a;extension\r\n". A bare LF does not end it: servers
// disagree on those, so one could see a chunk where another sees a size.
func (c *chunkParser) size() error {
	if cr := bytes.IndexByte(c.partial, '\r'); cr < 0 || cr != len(c.partial)-2 {
		return check.Faultf(check.Protocol, "bad line end in a chunk")
	}
	text := c.partial[:len(c.partial)-2]
	c.overhead += int64(len(text)) + 2
	text, _, _ = bytes.Cut(bytes.TrimRight(text, blanks), []byte(";"))
	n, err := parseChunkSize(text)
	if err != nil {
		return err
	}
	c.overhead = max(0, c.overhead-16-2*int64(n))
	if c.overhead > maxChunkOverhead {
		return check.Faultf(check.Protocol, "chunked encoding contains too much non-data")
	}
	c.left, c.state = n, chunkData
	if n == 0 {
		c.state = chunkTrailer
	}
	return nil
}

func parseChunkSize(text []byte) (n uint64, err error) {
	switch {
	case len(text) == 0:
		return 0, check.Faultf(check.Protocol, "empty hex number for chunk length")
	case len(text) > 16:
		return 0, check.Faultf(check.Protocol, "http chunk length too large")
	}
	for _, b := range text {
		digit := bytes.IndexByte([]byte("0123456789abcdef"), b|0x20)
		if digit < 0 || !isDigit(b) && b|0x20 < 'a' {
			return 0, check.Faultf(check.Protocol, "invalid byte in chunk length")
		}
		n = n<<4 | uint64(digit)
	}
	return n, nil
}

// trailer parses the fields after the last chunk once all have arrived.
func (c *chunkParser) trailer() error {
	switch {
	case string(c.partial) == "\r\n":
		c.state = chunksDone
		return nil
	case !bytes.Contains(c.partial[:min(len(c.partial), maxChunkLine)], []byte("\r\n\r\n")):
		if len(c.partial) >= maxChunkLine {
			return check.Faultf(check.Protocol, "http: suspiciously long trailer after chunked body")
		}
		return nil
	}
	c.state = chunksDone
	fields := headerParser{status: 200} // so the lines are parsed as fields
	for rest := c.partial; ; {
		line, size := fields.line(rest)
		if len(line) == 0 {
			return nil
		}
		if _, _, err := fields.split(line); err != nil {
			return err
		}
		rest = rest[size:]
	}
}
