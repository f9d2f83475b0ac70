// Package dns is a client of name servers, and reads the files that say how this
// machine resolves names.
//
// A [Query] encodes one question and checks which messages answer it, for callers that
// open the connection themselves. A [Resolver] also connects, over UDP and TCP, and
// tries one name server after another. Only this package uses miekg/dns.
//
// [System] and [Hosts] read their files anew. Only a [Settled] remembers answers, and
// has queries that outlast the context of a lookup. A message has at most 64 KiB, a
// file at most 16 MiB.
package dns
