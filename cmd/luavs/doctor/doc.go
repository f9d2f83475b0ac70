// Package doctor finds out why a director does not serve its clients.
//
// A [Site] is what the director should serve, and [Facts] are what its host is like. [Examine] is a pure function of
// the two. Its rules follow a client's packet: to IPVS, on to a server, and back.
//
// A rule reports a [Problem] only if the facts prove that clients suffer. What may be intended is a [Hint], and a fact
// that could not be read is reported as [Unexamined]. Not finding something proves nothing by itself: it takes failing
// clients, or a [Past] in which that thing has worked.
//
// A fix is safe to run unread: it admits no client that was excluded, and breaks no other virtual server. Any other
// command is part of the advice.
package doctor
