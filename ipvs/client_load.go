package ipvs

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strconv"
)

// A Load is how busy a destination is at this moment.
type Load struct {
	Service ServiceKey // for a firewall mark, Family is that of the destination
	Addr    netip.AddrPort
	NAT     bool
	Weight  int
	Active  int // connections, including those whose handshake is not complete

	// Inactive connections are mostly those that have ended in the last two minutes.
	Inactive int
}

// Loads calls visit for each destination of the TCP and firewall mark services, one service after the other. For
// many services it is far cheaper than [Client.Table].
func (c *Client) Loads(visit func(Load)) error {
	file, err := c.proc.open(tableFile, os.O_RDONLY)
	if err == nil {
		defer file.Close()
		err = readLoads(file, visit)
	}
	if err != nil {
		return fmt.Errorf("read the connection counts: %w", err)
	}
	return nil
}

func readLoads(r io.Reader, visit func(Load)) error {
	var service ServiceKey // zero: its destinations are skipped
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		var words [6][]byte
		n := 0
		for word := range bytes.FieldsSeq(lines.Bytes()) {
			if n < len(words) {
				words[n] = word
				n++
			}
		}
		var err error
		switch string(words[0]) {
		case "TCP":
			service = ServiceKey{Protocol: TCP}
			service.Addr, err = parseHexAddrPort(words[1])
			service.Family = FamilyOf(service.Addr.Addr())
		case "FWM":
			var mark uint64
			mark, err = strconv.ParseUint(string(words[1]), 16, 32)
			service = ServiceKey{FWMark: uint32(mark)}
		case "->":
			err = visitLoad(service, words[1:], visit)
		default:
			service = ServiceKey{}
		}
		if err != nil {
			return fmt.Errorf("line %q: %w", lines.Text(), err)
		}
	}
	return lines.Err()
}

// visitLoad reads the address, the forwarding method, the weight and the two counts of connections.
func visitLoad(service ServiceKey, words [][]byte, visit func(Load)) (err error) {
	if service == (ServiceKey{}) {
		return nil
	}
	l := Load{Service: service, NAT: string(words[1]) == "Masq"}
	if l.Addr, err = parseHexAddrPort(words[0]); err != nil {
		return err
	}
	if l.Weight, err = strconv.Atoi(string(words[2])); err != nil {
		return err
	}
	if l.Active, err = strconv.Atoi(string(words[3])); err != nil {
		return err
	}
	if l.Inactive, err = strconv.Atoi(string(words[4])); err != nil {
		return err
	}
	if service.FWMark != 0 {
		l.Service.Family = FamilyOf(l.Addr.Addr())
	}
	visit(l)
	return nil
}

// parseHexAddrPort reads 0A000001:0050 or [fd00:0000:...:0001]:0050.
func parseHexAddrPort(word []byte) (netip.AddrPort, error) {
	colon := bytes.LastIndexByte(word, ':')
	if colon < 0 {
		return netip.AddrPort{}, fmt.Errorf("no port in %q", word)
	}
	host := word[:colon]
	port, err := strconv.ParseUint(string(word[colon+1:]), 16, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}
	var v4 [4]byte
	if len(host) == hex.EncodedLen(len(v4)) {
		_, err = hex.Decode(v4[:], host)
		return netip.AddrPortFrom(netip.AddrFrom4(v4), uint16(port)), err
	}
	ip, err := netip.ParseAddr(string(bytes.Trim(host, "[]")))
	return netip.AddrPortFrom(ip, uint16(port)), err
}
