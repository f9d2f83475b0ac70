// Package ownership checks that no other user can change a file that a daemon believes: its policies, the files that
// they require, and programs that run with its rights. Whoever can change those controls the daemon, and with it the
// kernel's IPVS table.
//
// A user can change a file by writing to it, by its mode or an access control list (acl(5)), or by replacing it, a
// directory or a symbolic link on the way to it. Root, and the user that the daemon runs as, are trusted.
//
// It keeps no state. A read-only mount alone proves nothing, because others may write to the same files elsewhere.
package ownership
