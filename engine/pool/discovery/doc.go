// Package discovery reads the servers of a service from files, DNS, HTTP endpoints, etcd and Serf.
//
// Each source is a [model.Source]. The engine keeps the last valid list, and decides what to do after an error. A list
// is first read as [Entries], which skip what is invalid, and then its host names are resolved. Only the addresses of
// those names, and the last reply to [HTTP], are remembered. Errors do not name the source, because the engine does.
// The size of each list is limited, and each request ends with its context.
package discovery
