// Package ipvs reads and changes the kernel's IP Virtual Server table.
//
// A [Client] talks to the kernel over generic netlink. A [Memory] is a model of the kernel with the same methods and
// errors, for tests and dry runs.
//
// # Values
//
// [Service] and [Destination] are comparable values with the settings of ipvsadm(8). [Entry] and [DestinationEntry] add
// what only the kernel knows: connection counts and statistics. Apply takes a list of [Change] values and returns an
// error for each that failed, because the kernel has no transactions.
//
// Besides the table there are [Timeouts], sync daemons ([Daemon]), variables of net.ipv4.vs ([Sysctls]) and connections
// ([Connection]). The page docs/migration/import.md lists the counterpart of each ipvsadm option.
//
// # Errors
//
// A failed request returns an [*Error]. It names the request and the reason, and unwraps to the kernel's errno. Use
// errors.Is with [ErrNoService], [ErrNoDestination] and the others to tell causes apart that share an errno.
//
// # What a read guarantees
//
// Other programs may change the table while the kernel sends a list in several datagrams, and the kernel does not
// report that. A list in one datagram, up to about 80 destinations, shows a single moment. Longer lists are read until
// two reads in a row have the same keys. [Client.Table] also lists the services before and after it reads their
// destinations, until both lists agree. [Client.Connections] cannot guarantee this.
//
// # Concurrency
//
// Any goroutine may call the methods of Client and Memory; requests run one after the other. Nothing is cached: every
// read asks the kernel. Variables and connections are read from /proc, which shows the network namespace of the calling
// thread. It is an error if that is not the one that was dialled.
package ipvs
