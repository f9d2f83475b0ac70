// Package hostcheck says which clients get no service, or lose it when one of several servers leaves, and what an
// operator can do about it.
//
// A server leaves by weight 0, while it drains or rests, or is removed at once. Where its clients go then depends on
// the scheduler, on persistence, and on two variables of net.ipv4.vs which only the operator may set, because they
// apply to all services of the machine.
//
// Its functions are pure, but for those that read variables.
package hostcheck
