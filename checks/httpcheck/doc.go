// Package httpcheck is the HTTP check: it sends a request over HTTP/1 or HTTP/2, with or without TLS or a proxy,
// follows redirects, and evaluates status, headers, body and latency of the response.
//
// A run starts no goroutine, reads at most 64 KiB of headers and as much of the body as its limit says, and never
// contacts a server that a redirect names. Most checks are plain (see [HTTPCheck]) and run in a poller.
package httpcheck
