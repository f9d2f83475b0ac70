package haproxy

import (
	"slices"

	"luavs/luaapi/importer/emit"
)

// proxyVersion returns the version of the PROXY protocol with which clients reach a server, or "".
func proxyVersion(o options) string {
	sendsV1, sendsV2 := o.has("send-proxy"), o.has("send-proxy-v2")
	switch {
	case sendsV2:
		return "v2"
	case sendsV1:
		return "v1"
	}
	return ""
}

// setProxyProtocol gives a virtual server the PROXY protocol of its members, which must agree.
func (b *backend) setProxyProtocol(s *emit.Service, members []member) {
	i := slices.IndexFunc(members, func(m member) bool { return m.proxyVersion != "" })
	if i < 0 {
		return
	}
	first := members[i]
	s.Fields.Text("proxy_protocol", first.proxyVersion)
	b.needProxy("proxy_protocol")
	b.remarks.Note(first.at, emit.Changed, "send-proxy: the field proxy_protocol needs --dataplane proxy; "+
		"with IPVS, servers see the client's address, so delete the field, also in the checks, and turn off the PROXY protocol on the servers")
	for _, m := range members {
		if m.proxyVersion != first.proxyVersion {
			b.remarks.Note(m.at, emit.Impossible, "send-proxy: proxy_protocol applies to all servers of a virtual server; let this one expect %s too", first.proxyVersion)
		}
	}
}
