package firewall

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

var nftFamilies = map[byte]string{
	unix.NFPROTO_IPV4: "ip", unix.NFPROTO_IPV6: "ip6", unix.NFPROTO_INET: "inet", unix.NFPROTO_NETDEV: "netdev",
	unix.NFPROTO_BRIDGE: "bridge", unix.NFPROTO_ARP: "arp",
}

// An outline is enough of a chain to notice that a program has listed it incompletely.
type outline struct {
	rules int
	drops bool // by its policy
}

func (c *Chain) outline() outline { return outline{rules: len(c.rules), drops: c.policy != nil} }

func (c *Chain) nftName() nftName {
	return nftName{table{program: "nft", family: c.table.family, name: c.table.name}, c.name}
}

// An nftMessage describes a table or a chain.
type nftMessage struct {
	family     string
	attributes map[uint16][]byte
}

func (m nftMessage) text(attribute uint16) string {
	return unix.ByteSliceToString(m.attributes[attribute])
}

// number returns zero for an attribute that is absent.
func (m nftMessage) number(attribute uint16) uint32 {
	var padded [4]byte
	copy(padded[:], m.attributes[attribute])
	return binary.BigEndian.Uint32(padded[:])
}

func (m nftMessage) table(nameAttribute uint16) table {
	return table{program: "nft", family: m.family, name: m.text(nameAttribute)}
}

// listHookedChains asks the kernel for the base chains of nftables, so that a host without any needs no programs. It omits
// those of dormant tables, which neither iptables nor nft 1.0.6 shows as such.
func listHookedChains() (map[nftName]outline, error) {
	const dropPolicy = 0 // NF_DROP
	tables, err := dumpNftables(unix.NFT_MSG_GETTABLE)
	if len(tables) == 0 {
		return nil, err
	}
	isDormant := map[table]bool{}
	for _, m := range tables {
		isDormant[m.table(unix.NFTA_TABLE_NAME)] = m.number(unix.NFTA_TABLE_FLAGS)&unix.NFT_TABLE_F_DORMANT != 0
	}
	chains, err := dumpNftables(unix.NFT_MSG_GETCHAIN)
	hooked := map[nftName]outline{}
	for _, m := range chains {
		id := nftName{m.table(unix.NFTA_CHAIN_TABLE), m.text(unix.NFTA_CHAIN_NAME)}
		if m.attributes[unix.NFTA_CHAIN_HOOK] == nil || isDormant[id.table] {
			continue
		}
		// Nothing can jump to a base chain, so only its rules use it.
		hooked[id] = outline{rules: int(m.number(unix.NFTA_CHAIN_USE)), drops: m.number(unix.NFTA_CHAIN_POLICY) == dropPolicy}
	}
	return hooked, err
}

func dumpNftables(request netlink.HeaderType) (all []nftMessage, err error) {
	const (
		headerSize = 4 // struct nfgenmsg, which starts with the family
		timeout    = 5 * time.Second
	)
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if errors.Is(err, unix.EPROTONOSUPPORT) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("listing nftables: %w", err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	replies, err := conn.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | request, Flags: netlink.Request | netlink.Dump},
		Data:   make([]byte, headerSize),
	})
	if err != nil && !errors.Is(err, unix.EINVAL) { // which a kernel without nftables returns
		return nil, fmt.Errorf("listing nftables: %w", err)
	}
	for _, reply := range replies {
		if len(reply.Data) < headerSize {
			continue
		}
		attributes, err := netlink.UnmarshalAttributes(reply.Data[headerSize:])
		if err != nil {
			return nil, fmt.Errorf("listing nftables: %w", err)
		}
		m := nftMessage{family: nftFamilies[reply.Data[0]], attributes: map[uint16][]byte{}}
		for _, a := range attributes {
			m.attributes[a.Type&^unix.NLA_F_NESTED] = a.Data
		}
		all = append(all, m)
	}
	return all, nil
}
