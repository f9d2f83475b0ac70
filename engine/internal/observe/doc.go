// Package observe finds servers that fail between two checks. Traffic raises suspicion, and checks decide.
//
// One [Watcher] for all policies reads the connection counts of the table and listens for refused connections.
// Its pure detector turns them into signals. For each signal, the [Set] of the policy's loop opens a case: it runs
// the server's checks at once, and if one fails, those of a peer. Only if the peer passes is the server suspect, so
// neither overload nor a fault of the director suspends anything. Nor does slowness, where clients must stay with
// their server. [Select] limits how many get weight 0.
//
// These runs do not count for rise and fall, and are never shared with other directors.
package observe
