// Package haproxy makes a policy from the backends of a haproxy.cfg: their servers and checks.
//
// The checks judge servers as HAProxy 2.6 does. IPVS reads no requests, so what needs a proxy gets a note,
// and so does every other line that the policy does not use.
//
//   - words.go, section.go: the file, with what sections take from defaults;
//   - policy.go, server.go: virtual and real servers; options.go: the words behind an address;
//   - checks.go, http_check.go, tcp_check.go: the checks.
//
// It must not import the packages of other formats.
package haproxy
