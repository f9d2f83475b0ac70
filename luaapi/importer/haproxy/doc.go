// Package haproxy makes a policy from the frontends and backends of a haproxy.cfg.
//
// The checks judge servers as HAProxy 2.6 does. IPVS reads no requests, so what needs a proxy gets a note, and so does
// every other line that the policy does not use.
//
//   - words.go, environment.go, section.go: the file, with what sections take from defaults;
//   - bind.go, frontend.go, condition.go: where clients connect, and which backend they get;
//   - policy.go, monitor.go, outage.go: virtual servers and monitors; unused.go: the notes for all else;
//   - server.go, address.go: real servers and sources; options.go: the words behind an address;
//   - balance.go, member.go, stick.go, sessions.go: which server gets a client;
//   - checks.go, http_check.go, tcp_check.go, track.go: the checks.
package haproxy
