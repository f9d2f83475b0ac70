package firewall

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// A Runner runs a program and returns its output.
type Runner func(program string, args ...string) ([]byte, error)

// Read returns the rules of this network namespace. With an error, it returns those that it could read.
func Read(run Runner) (Ruleset, error) {
	ipv4, err4 := readLegacy(run, "ip")
	ipv6, err6 := readLegacy(run, "ip6")
	nft, errNft := readNftables(run)
	all := slices.Concat(ipv4, ipv6, nft)
	slices.SortStableFunc(all, func(a, b *Chain) int { return cmp.Compare(a.priority, b.priority) })
	return all, errors.Join(err4, err6, errNft)
}

func readLegacy(run Runner, family string) (Ruleset, error) {
	tables, err := os.ReadFile("/proc/net/" + family + "_tables_names")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if errors.Is(err, fs.ErrPermission) && isLoadedModule(family+"_tables") {
		return readLegacyModules(run, family)
	}
	if len(tables) == 0 {
		return nil, err
	}
	return saveLegacy(run, family)
}

// readLegacyModules reads the tables whose modules are loaded. Only root may list the tables, but the daemon's
// capabilities are enough to read each by name.
func readLegacyModules(run Runner, family string) (all Ruleset, err error) {
	for _, name := range slices.Sorted(maps.Keys(iptablesPriorities)) {
		if isLoadedModule(family + "table_" + name) {
			chains, errTable := saveLegacy(run, family, "-t", name)
			all, err = append(all, chains...), errors.Join(err, errTable)
		}
	}
	return all, err
}

// isLoadedModule is false for code that is built into the kernel.
func isLoadedModule(name string) bool {
	_, err := os.Stat("/sys/module/" + name + "/initstate")
	return err == nil
}

func saveLegacy(run Runner, family string, args ...string) (Ruleset, error) {
	program := family + "tables-legacy"
	text, err := run(program+"-save", args...)
	return ParseIptables(program, family, string(text)), err
}

// readNftables leaves the tables of iptables-nft to that program, since nft cannot list its extensions.
func readNftables(run Runner) (all Ruleset, err error) {
	unread, err := listTables()
	if len(unread) == 0 {
		return nil, err
	}
	for _, family := range []string{"ip", "ip6"} {
		program := family + "tables-nft"
		text, _ := run(program + "-save") // if it fails, nft reads its tables
		for _, c := range ParseIptables(program, family, string(text)) {
			all = append(all, c)
			delete(unread, table{program: "nft", family: family, name: c.table.name})
		}
	}
	if len(unread) == 0 {
		return all, nil
	}
	text, err := run("nft", "--json", "list", "ruleset")
	if errors.Is(err, exec.ErrNotFound) {
		return all, errors.New("the kernel has nftables rules, but nft is not installed")
	}
	if err != nil {
		return all, err
	}
	native, err := parseNftables(text)
	for _, c := range native {
		if c.table.family == "bridge" || c.table.family == "arp" {
			err = fmt.Errorf("nftables rules of the %s family are not evaluated", c.table.family)
		} else if unread[c.table] {
			all = append(all, c)
		}
	}
	return all, err
}

var nftFamilies = map[byte]string{
	unix.NFPROTO_IPV4: "ip", unix.NFPROTO_IPV6: "ip6", unix.NFPROTO_INET: "inet", unix.NFPROTO_NETDEV: "netdev",
}

// listTables asks the kernel for the tables of nftables, so that a host without any needs no programs.
func listTables() (map[table]bool, error) {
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
		Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_GETTABLE, Flags: netlink.Request | netlink.Dump},
		Data:   make([]byte, headerSize),
	})
	if err != nil && !errors.Is(err, unix.EINVAL) { // which a kernel without nftables returns
		return nil, fmt.Errorf("listing nftables: %w", err)
	}
	tables := map[table]bool{}
	for _, reply := range replies {
		attributes, err := netlink.UnmarshalAttributes(reply.Data[min(headerSize, len(reply.Data)):])
		if err != nil {
			return nil, fmt.Errorf("listing nftables: %w", err)
		}
		for _, a := range attributes {
			if a.Type == unix.NFTA_TABLE_NAME {
				tables[table{program: "nft", family: nftFamilies[reply.Data[0]], name: strings.TrimRight(string(a.Data), "\x00")}] = true
			}
		}
	}
	return tables, nil
}
