// Package dns is a client of name servers, and reads the files that say how this
// machine resolves names.
//
// A [Query] encodes one question and checks which messages answer it, for callers that
// open the connection themselves. A [Resolver] also connects, over UDP and TCP, and
// tries one name server after another. Only this package uses miekg/dns.
//
// The package remembers nothing: [System] and [Hosts] read their files anew, and no
// answer is cached. A lookup ends with its context. A message has at most 64 KiB, a
// file at most 16 MiB.
package dns
