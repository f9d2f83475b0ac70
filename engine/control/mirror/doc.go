// Package mirror keeps what the loop of one policy knows of the kernel's IPVS table. It knows nothing of servers or
// decisions, and only the goroutine of that loop may use it.
//
//   - A [Table] is the way to the kernel. It applies steps in a safe order, sorts destinations, and hides the pins of a
//     VRRP backup.
//   - A [Reader] reads services from a Table when they are due.
//   - An [Entry] is the result for one service: what the kernel holds, may hold or has rejected, and what other programs
//     have done to it.
package mirror
