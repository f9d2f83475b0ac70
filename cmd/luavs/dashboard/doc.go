// Package dashboard serves the web page that shows a director, and takes commands from it.
//
//	GET  /             the page (in page/; it has no data, and needs no key)
//	GET  /v1/outlook   a summary.View, for a query as on the admin socket
//	GET  /v1/events    the same at each refresh, as server-sent events
//	POST /v1/forecast  a request.Forecast of a command, which changes nothing
//	POST /v1/order     an operator's command, with a reason and the fingerprint of the forecast that the operator saw
//
// Every user of the machine can reach a port on loopback, so all data needs a key from the admin socket. Requests of
// other sites are refused. Nothing is read from the engine while nobody looks, and no reader can hold it up.
package dashboard
