package httpcheck

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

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
	chunks  chunkParser

	// remaining is how much of the Content-Length is still to come.
	remaining int64

	// total counts the bytes of the body, up to limit.
	total int
	limit int

	// If keepsData is true, kept holds those bytes.
	keepsData bool
	kept      []byte
}

// begin prepares b for the body of a response. It discards the kept bytes of an earlier one and reuses their memory.
func (b *bodyParser) begin(header *headerParser, method string, limit int, keepsData bool) {
	*b = bodyParser{limit: limit, keepsData: keepsData, kept: b.kept[:0]}
	switch {
	case !mayHaveBody(method, header.status):
		b.framing = noBody
	case header.isChunked:
		b.framing = chunked
	case header.length != unknownLength:
		b.framing = byLength
		b.remaining = header.length
	}
}

// reserve makes room for a body whose length is known, so that a long one is not copied again and again as it arrives.
func (b *bodyParser) reserve() { b.kept = slices.Grow(b.kept, int(min(b.remaining, int64(b.limit)))) }

// isComplete reports whether the body has ended or its limit is reached.
func (b *bodyParser) isComplete() bool {
	switch {
	case b.framing == noBody || b.total == b.limit:
		return true
	case b.framing == byLength:
		return b.remaining == 0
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
		n := min(int64(len(data)), b.remaining)
		b.add(data[:n])
		b.remaining -= n
	case chunked:
		return b.chunks.read(data, b)
	}
	return nil
}

// add counts bytes of the body itself, and keeps them if they are wanted.
func (b *bodyParser) add(data []byte) {
	data = data[:min(len(data), b.limit-b.total)]
	b.total += len(data)
	if b.keepsData {
		b.kept = append(b.kept, data...)
	}
}

// These limits, in bytes, are those of net/http.
const (
	// maxChunkLine limits a line with a size, and also all trailing fields together.
	maxChunkLine       = 4 << 10
	maxChunkSizeDigits = 16

	// maxChunkOverhead stops a server that sends long size lines with hardly any data. Each chunk is forgiven
	// freeChunkOverhead bytes, plus twice its size.
	maxChunkOverhead  = 16 << 10
	freeChunkOverhead = 16
)

// A chunkState is the part of the chunked coding that comes next.
type chunkState uint8

// The states.
const (
	chunkSize chunkState = iota
	chunkData
	chunkEnd // the CRLF after the data
	chunkTrailer
	chunksDone
)

// A chunkParser decodes the chunked coding (RFC 9112, 7.1).
type chunkParser struct {
	state chunkState

	// remaining is how many bytes of the current chunk are still to come.
	remaining uint64

	// overhead counts towards maxChunkOverhead.
	overhead int64

	// pending collects a line, or the trailing fields, until they are complete.
	pending []byte
}

// read decodes data, and adds the content of the chunks to body.
func (c *chunkParser) read(data []byte, body *bodyParser) error {
	for len(data) > 0 && !body.isComplete() {
		if c.state == chunkData {
			data = c.readData(data, body)
			continue
		}
		data = c.collectLine(data)
		if err := c.parsePending(); err != nil {
			return check.Faultf(check.Protocol, "body after %d bytes: %v", body.total, err)
		}
	}
	return nil
}

// readData adds the part of data that belongs to the current chunk to body.
func (c *chunkParser) readData(data []byte, body *bodyParser) (rest []byte) {
	n := min(uint64(len(data)), c.remaining)
	body.add(data[:n])
	c.remaining -= n
	if c.remaining == 0 {
		c.enter(chunkEnd)
	}
	return data[n:]
}

// collectLine adds data to pending, up to and including its first line end.
func (c *chunkParser) collectLine(data []byte) (rest []byte) {
	n := len(data)
	if end := bytes.IndexByte(data, '\n'); end >= 0 {
		n = end + 1
	}
	c.pending = append(c.pending, data[:n]...)
	return data[n:]
}

func (c *chunkParser) enter(state chunkState) {
	c.state = state
	c.pending = c.pending[:0]
}

// parsePending enters the next state if the pending text is complete.
func (c *chunkParser) parsePending() error {
	switch c.state {
	case chunkSize:
		return c.parseSizeLine()
	case chunkEnd:
		return c.parseChunkEnd()
	default:
		return c.parseTrailer()
	}
}

// parseSizeLine parses a line such as "1a;extension\r\n". It rejects a bare CR or LF, because implementations disagree
// on whether those end the line.
func (c *chunkParser) parseSizeLine() error {
	if len(c.pending) > maxChunkLine {
		return errors.New("header line too long")
	}
	if !bytes.HasSuffix(c.pending, []byte("\n")) {
		return nil
	}
	line, endsWithCRLF := bytes.CutSuffix(c.pending, []byte(crlf))
	if !endsWithCRLF || bytes.ContainsRune(line, '\r') {
		return errors.New("bad line end in a chunk")
	}
	size, err := parseChunkSize(line)
	if err != nil {
		return err
	}

	allowance := freeChunkOverhead + 2*int64(size)
	c.overhead = max(0, c.overhead+int64(len(c.pending))-allowance)
	if c.overhead > maxChunkOverhead {
		return errors.New("chunked encoding contains too much non-data")
	}
	c.remaining = size
	if size == 0 {
		c.enter(chunkTrailer)
	} else {
		c.enter(chunkData)
	}
	return nil
}

// parseChunkSize returns the hexadecimal number in a size line, and ignores any extensions.
func parseChunkSize(line []byte) (uint64, error) {
	digits, _, _ := bytes.Cut(bytes.TrimRight(line, blanks), []byte(";"))
	if len(digits) == 0 {
		return 0, errors.New("empty hex number for chunk length")
	}
	if len(digits) > maxChunkSizeDigits {
		return 0, errors.New("http chunk length too large")
	}
	size, err := strconv.ParseUint(string(digits), 16, 64)
	if err != nil {
		return 0, errors.New("invalid byte in chunk length")
	}
	return size, nil
}

// parseChunkEnd expects the CRLF after the data of a chunk.
func (c *chunkParser) parseChunkEnd() error {
	if !bytes.HasPrefix([]byte(crlf), c.pending) {
		return errors.New("no line end after a chunk")
	}
	if len(c.pending) == len(crlf) {
		c.enter(chunkSize)
	}
	return nil
}

// parseTrailer validates the fields after the last chunk, once all of them have arrived.
func (c *chunkParser) parseTrailer() error {
	withinLimit := c.pending[:min(len(c.pending), maxChunkLine)]
	hasNoFields := string(c.pending) == crlf
	if hasNoFields || bytes.Contains(withinLimit, []byte(crlf+crlf)) {
		c.state = chunksDone
		return validateFields(c.pending)
	}
	if len(c.pending) >= maxChunkLine {
		return errors.New("http: suspiciously long trailer after chunked body")
	}
	return nil
}
