// Package notify is the Lua module notify: it tells people what is wrong, and when that is over.
//
// A [Notifier] keeps no queue of events. When things have become quiet, it compares the list of problems with
// what it has told, and sends the difference as one message. So ten thousand servers behind a dead switch are
// one mail, a message that failed is made again from newer facts, and neither a reload nor a restart
// repeats or loses one. Only what cannot be made again is saved until it is delivered: the policy's own lines,
// a critical problem that may end meanwhile, and mail for a recipient that the server has deferred while it accepted others.
//
// Only what was delivered counts as reported, and nothing holds back a critical problem.
//
// It must not import luaapi, which runs its notifiers.
package notify
