package emit

import (
	"net/netip"
	"slices"
	"strings"

	"luavs/internal/textfmt"
)

// Needs are the permissions that a policy needs, as flags of luavs. The zero value needs none.
type Needs struct {
	// Proxy is true if the policy loads only with --dataplane proxy. That is no permission, so it is not among the flags.
	Proxy bool

	programs, users, files, addresses []string
	routes                            bool
}

// Programs lets the policy run the programs in a directory.
func (n *Needs) Programs(dir string) { n.programs = append(n.programs, dir) }

// User lets the policy run programs as a user. The first user is the one of programs that name none.
func (n *Needs) User(name string) { n.users = append(n.users, name) }

// Files lets the policy read the files in a directory.
func (n *Needs) Files(dir string) { n.files = append(n.files, dir) }

// Address lets the policy hold a VIP.
func (n *Needs) Address(ip netip.Addr) { n.addresses = append(n.addresses, ip.String()) }

// Routes lets the policy add routes and routing rules.
func (n *Needs) Routes() { n.routes = true }

// RunsPrograms reports whether [Needs.Programs] was called.
func (n *Needs) RunsPrograms() bool { return len(n.programs) > 0 }

// Arguments returns the flags and their values, each once.
func (n *Needs) Arguments() (all []string) {
	for _, dir := range distinct(slices.Sorted(slices.Values(n.programs))) {
		all = append(all, "--allow-exec="+dir)
	}
	if n.RunsPrograms() {
		for _, user := range distinct(n.users) {
			all = append(all, "--exec-user", user)
		}
	}
	for _, dir := range distinct(n.files) {
		all = append(all, "--allow-files="+dir)
	}
	for _, ip := range distinct(n.addresses) {
		all = append(all, "--allow-address="+ip)
	}
	if n.routes {
		all = append(all, "--allow-routes")
	}
	return all
}

// String returns the arguments for a shell, each behind a space.
func (n *Needs) String() string {
	var text strings.Builder
	for _, argument := range n.Arguments() {
		text.WriteString(" " + textfmt.ShellWord(argument))
	}
	return text.String()
}

// distinct returns the first of each text, in order.
func distinct(texts []string) (all []string) {
	seen := map[string]bool{}
	for _, text := range texts {
		if !seen[text] {
			seen[text] = true
			all = append(all, text)
		}
	}
	return all
}
