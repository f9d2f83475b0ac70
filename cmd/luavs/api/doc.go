// Package api connects the commands of luavs with a running daemon.
//
// [Server] answers HTTP requests on a unix socket that only its owner may open. The manual describes the routes in
// docs/reference/api.md, and docs/openapi.yaml has their parameters, bodies and status codes.
//
// A group may have a socket of its own for reading, or for reports alone: see [ListenGroup]. [Server.ServeAPI] serves
// the same [Routes] over TCP, as far as the [Key] of a request permits. Requests that a browser sends for a page of
// another site are refused with status 403.
//
// [Client] sends these requests. [Listen] replaces a socket that a killed daemon left behind, and fails if another
// daemon uses it. The server removes its socket at the end.
package api
