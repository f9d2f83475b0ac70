package credential

import (
	"bytes"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
)

// MaxPEM limits a file of certificates, in bytes. A system's trust store has 250 KB.
const MaxPEM = 1 << 20

const byteOrderMark = "\uFEFF"

// A PEM is the source of certificates or a key.
type PEM struct {
	Text []byte // with a Path, what the file held earlier, or nil if it has not been read
	Path string // of a file to follow; may be empty
}

// IsSet reports whether there is a text or a file.
func (p PEM) IsSet() bool { return len(p.Text) > 0 || p.Path != "" }

// Read returns the text, or what the file holds now.
func (p PEM) Read() ([]byte, error) {
	if p.Path == "" {
		return p.Text, nil
	}
	text, err := regularfile.Read(p.Path, MaxPEM)
	if err == nil && len(text) == 0 {
		return nil, fmt.Errorf("%s is empty", p.Path)
	}
	return text, err
}

// first returns the text to begin with.
func (p PEM) first() ([]byte, error) {
	if len(p.Text) > 0 {
		return p.Text, nil
	}
	return p.Read()
}

// decode returns the blocks of a text. It ignores what editors and tools add: text around the
// blocks, indentation, empty lines, and the byte order marks of concatenated files.
func decode(text []byte) ([]*pem.Block, error) {
	var rest []byte
	for line := range bytes.FieldsFuncSeq(textfile.Decode(text), func(r rune) bool { return r == '\n' || r == '\r' }) {
		line = bytes.TrimSpace(bytes.TrimPrefix(line, []byte(byteOrderMark)))
		rest = append(append(rest, line...), '\n')
	}
	var blocks []*pem.Block
	for {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			break
		}
		blocks = append(blocks, block)
	}
	if bytes.Contains(rest, []byte("-----BEGIN ")) {
		return nil, errors.New("the last PEM block is incomplete or damaged")
	}
	return blocks, nil
}

// A certificate is the content of a PEM block.
type certificate struct {
	der   []byte
	trust []byte // what OpenSSL appends in a TRUSTED CERTIFICATE; may be empty
}

// certificatesIn returns the certificates of a text, at least one. It ignores other blocks.
func certificatesIn(text []byte) ([]certificate, error) {
	blocks, err := decode(text)
	if err != nil {
		return nil, err
	}
	var all []certificate
	for _, block := range blocks {
		switch block.Type {
		case "CERTIFICATE", "X509 CERTIFICATE":
			all = append(all, certificate{der: block.Bytes})
		case "TRUSTED CERTIFICATE":
			var first asn1.RawValue
			trust, err := asn1.Unmarshal(block.Bytes, &first)
			if err != nil {
				return nil, errors.New("a TRUSTED CERTIFICATE is damaged")
			}
			all = append(all, certificate{der: first.FullBytes, trust: trust})
		}
	}
	if len(all) == 0 {
		return nil, errors.New("want PEM blocks of CERTIFICATE, or the absolute path of a file with them")
	}
	return all, nil
}

// The purposes that cover TLS servers (RFC 5280, 4.2.1.12).
var (
	serverAuth = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 3, 1}
	anyPurpose = asn1.ObjectIdentifier{2, 5, 29, 37, 0}
)

// isTrustedForServers reports whether the trust settings let the certificate vouch for TLS servers.
// Some trust stores list distrusted authorities too.
func (c certificate) isTrustedForServers() bool {
	if len(c.trust) == 0 {
		return true
	}
	var uses struct {
		Trusted  []asn1.ObjectIdentifier `asn1:"optional"`
		Rejected []asn1.ObjectIdentifier `asn1:"optional,tag:0"`
	}
	if _, err := asn1.Unmarshal(c.trust, &uses); err != nil {
		return false
	}
	coversServers := func(id asn1.ObjectIdentifier) bool { return id.Equal(serverAuth) || id.Equal(anyPurpose) }
	if slices.ContainsFunc(uses.Rejected, coversServers) {
		return false
	}
	return len(uses.Trusted) == 0 || slices.ContainsFunc(uses.Trusted, coversServers)
}

var errNoKey = errors.New("want a PEM block of PRIVATE KEY, or the absolute path of a file with one")

// keyIn returns the first private key of a text.
func keyIn(text []byte) (*pem.Block, error) {
	blocks, err := decode(text)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, errors.New("is encrypted; remove the passphrase with openssl pkey")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			return block, nil
		}
	}
	return nil, errNoKey
}
