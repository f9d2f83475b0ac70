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
)

// No program lists every rule correctly. So the rules come from iptables and from nft, and the outline that the kernel
// gives of each chain says whether iptables has listed it completely.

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

// readNftables needs two programs: nft cannot list the extensions of iptables, and iptables-nft omits what it does not
// understand.
func readNftables(run Runner) (Ruleset, error) {
	hooked, err := listHookedChains()
	if len(hooked) == 0 {
		return nil, err
	}
	all := saveCompatible(run, hooked)
	native, err := listNative(run)
	if len(all) == len(hooked) { // a host that only uses iptables needs no nft
		err = nil
	}
	corrected := map[*Chain]bool{}
	for _, c := range native {
		same := slices.IndexFunc(all, func(other *Chain) bool { return other.nftName() == c.nftName() })
		_, isHooked := hooked[c.nftName()]
		switch {
		case !isHooked:
		case c.table.family == "bridge" || c.table.family == "arp":
			err = fmt.Errorf("nftables rules of the %s family are not evaluated", c.table.family)
		case same >= 0:
			all[same].adoptNativeRules(c, corrected)
		default:
			all = append(all, c)
		}
	}
	return all, err
}

// saveCompatible returns the chains that iptables-nft lists as the kernel outlines them.
func saveCompatible(run Runner, hooked map[nftName]outline) (all Ruleset) {
	for _, family := range []string{"ip", "ip6"} {
		for _, c := range saveFamily(run, family) {
			actual, exists := hooked[c.nftName()]
			if exists && actual == c.outline() {
				all = append(all, c)
			}
		}
	}
	return all
}

// saveFamily returns what iptables-nft can list. A native rule can make it fail, which must not hide the other tables.
func saveFamily(run Runner, family string) (all Ruleset) {
	program := family + "tables-nft"
	text, err := run(program + "-save")
	if err == nil {
		return ParseIptables(program, family, string(text))
	}
	for _, name := range slices.Sorted(maps.Keys(iptablesPriorities)) {
		text, err := run(program+"-save", "-t", name)
		if err == nil { // otherwise nft reads it
			all = append(all, ParseIptables(program, family, string(text))...)
		}
	}
	return all
}

func listNative(run Runner) (Ruleset, error) {
	text, err := run("nft", "--json", "list", "ruleset")
	if errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("the kernel has nftables rules, but nft is not installed")
	}
	if err != nil {
		return nil, err
	}
	return parseNftables(text)
}

// An nftRule is one rule as nft lists it.
type nftRule struct {
	entries      []*Rule // of its verdict map, and its notrack
	rule         *Rule
	hasExtension bool // of iptables, which nft cannot list
}

// exceedsIptables reports whether iptables-nft-save may print the rule wrongly. It silently omits sets, maps and matches
// that it does not know, and one end of a range.
func (r nftRule) exceedsIptables() bool {
	if r.hasExtension {
		return false
	}
	return len(r.entries) > 0 || slices.ContainsFunc(r.rule.conditions, condition.exceedsIptables)
}

func (c condition) exceedsIptables() bool {
	if c.field == unknownField || c.isSet {
		return true
	}
	isAddress := c.field == source || c.field == destination
	return isAddress && slices.ContainsFunc(c.values, func(value string) bool { return strings.Contains(value, "-") })
}

// adoptNativeRules corrects a chain that iptables has listed, and those that it calls, by what nft lists for the same
// chain.
func (c *Chain) adoptNativeRules(native *Chain, done map[*Chain]bool) {
	if done[c] || len(c.rules) != len(native.listed) {
		return
	}
	done[c] = true
	var rules []*Rule
	for i, r := range c.rules {
		listed := native.listed[i]
		if listed.exceedsIptables() {
			rules = append(rules, listed.entries...)
			rules = append(rules, listed.rule)
			continue
		}
		if r.target != nil && listed.rule.target != nil {
			r.target.adoptNativeRules(listed.rule.target, done)
		}
		rules = append(rules, r)
	}
	c.rules = rules
}
