// Package passive implements passive health checks, which find a server that fails between two scheduled checks. Client
// traffic only raises suspicion. Checks decide whether the server loses its clients.
//
// One [Watcher] serves all policies. It reads the connection counts of the IPVS table, listens for refused connections,
// and sends a [Signal] when the traffic of a server looks wrong. The traffic does not reveal a silent server that has
// many open connections, so the watcher also says when such a server is due for a [Set.Handshake].
//
// Each policy has a [Set], which opens an inquiry for a signal. The inquiry runs the server's checks immediately, and
// if one fails, it runs those of a peer, which is another server of the same service. The server becomes suspect only
// if the peer passes, so neither overload nor a fault of the director suspends a server. Where clients must stay with
// their server, slowness alone does not either. [Select] limits how many suspects get weight 0.
//
// A policy that has not asked for passive health checks gets a narrower form; see [model.Observe.IsImplied].
//
// The checks that an inquiry runs do not count towards rise and fall, and are never shared with other directors.
package passive
