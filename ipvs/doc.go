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
// ([Connection]).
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
//
// # The options of ipvsadm
//
// The package covers every option of ipvsadm(8) 1.31. Below, k is a [Client] or a [Memory]. Before Linux 4.1, the
// counters have only 32 bits.
//
// Commands:
//
//	-A, --add-service       k.Apply of a Change with AddService
//	-E, --edit-service      SetService
//	-D, --delete-service    DelService
//	-C, --clear             k.Flush()
//	-R, --restore           ParseSave, then k.Apply
//	-S, --save              Table.String
//	-a, --add-server        AddDestination
//	-e, --edit-server       SetDestination
//	-d, --delete-server     DelDestination
//	-L, -l, --list          k.Table(), k.Services(), k.Service(key), k.Destinations(key), k.InsertionOrder(key)
//	-Z, --zero              k.Zero(keys...)
//	--set                   k.SetTimeouts
//	--start-daemon          k.StartDaemon
//	--stop-daemon           k.StopDaemon
//	-h, --help              go doc luavs/ipvs
//
// Service selection:
//
//	-t, --tcp-service       AddrKey(TCP, addr)
//	-u, --udp-service       AddrKey(UDP, addr)
//	--sctp-service          AddrKey(SCTP, addr)
//	-f, --fwmark-service    MarkKey(mark, INET)
//	-6, --ipv6              MarkKey(mark, INET6)
//
// Service options:
//
//	-s, --scheduler         Service.Scheduler
//	-b, --sched-flags       Service.SchedFlags, ParseSchedFlags
//	-p, --persistent        Service.Persistence
//	-M, --netmask           Service.Netmask
//	--pe                    Service.PE
//	-o, --ops               Service.OnePacket
//
// Destination options:
//
//	-r, --real-server       Destination.Addr
//	-g, --gatewaying        Destination.Forward: Direct
//	-i, --ipip              Tunnel
//	-m, --masquerading      NAT
//	--tun-type              Encapsulation.Type
//	--tun-port              Encapsulation.Port
//	--tun-nocsum            Encapsulation.Flags: 0
//	--tun-csum              TunnelChecksum
//	--tun-remcsum           TunnelRemoteChecksum
//	-w, --weight            Destination.Weight
//	-x, --u-threshold       Destination.UpperThreshold
//	-y, --l-threshold       Destination.LowerThreshold
//
// Listing options:
//
//	-c, --connection        k.Connections(filter)
//	--timeout               k.Timeouts()
//	--daemon                k.Daemons()
//	--stats                 Entry.Stats, DestinationEntry.Stats
//	--rate                  the rates in Stats
//	--exact                 always
//	--thresholds            Destination.UpperThreshold, LowerThreshold
//	--persistent-conn       DestinationEntry.Persistent
//	--tun-info              Destination.Encapsulation
//	--nosort                lists are always sorted by key
//	--sort                  no effect, as in ipvsadm
//	-n, --numeric           always
//
// Sync daemon options:
//
//	--syncid                Daemon.SyncID (0 by default, as in ipvsadm)
//	--sync-maxlen           Daemon.MaxLen
//	--mcast-interface       Daemon.Interface
//	--mcast-group           Daemon.Group
//	--mcast-port            Daemon.Port
//	--mcast-ttl             Daemon.TTL
package ipvs
