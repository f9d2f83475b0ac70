// Package localnode keeps a backup director from balancing the packets that the master sends to a real server on the
// backup's own host.
//
// With direct routing or a tunnel, those packets are still addressed to the VIP, so the backup's IPVS would schedule
// them again and send some back. A pinned service gives every new connection to the local server:
//
//   - Its scheduler is fo, which selects the highest weight, and the local server has a weight that outranks
//     all others. Lowering the others to 0 instead would make sh, mh and dh refuse clients, and would lose
//     what the table tells a restarted daemon about their health.
//   - It ignores persistence templates, which may name another server.
//   - It has the local server even if this director has taken it out of rotation: only the master decides.
//
// No other destination is touched, so synchronised connections and templates are intact at a failover. [Kernel] hides
// all this from the engine, which reads and changes the table that a master would have.
package localnode
