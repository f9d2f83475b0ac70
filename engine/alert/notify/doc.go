// Package notify implements the Lua module notify, which reports problems and their resolution by mail, by webhook or
// through a Lua function.
//
// A [Notifier] keeps no queue of events. Once the list of problems has stopped changing, it compares that list with the
// problems that it has already reported, and sends the difference as one message. Ten thousand servers behind a dead
// switch therefore cause one mail, a failed message is rebuilt from newer facts, and neither a reload nor a restart
// repeats or loses a message.
//
// Only what cannot be rebuilt is saved until it is delivered: the notes that the policy has added, a critical problem
// that may end in the meantime, and mail for a recipient that the server has deferred while it accepted others.
//
// A problem counts as reported only when it was delivered, and only an operator's pause holds back a critical problem.
// If it is unknown whether a message has arrived, the state of its problem is sent again; see
// [reportedProblem.Unconfirmed].
//
// With several directors, [responsibility] says which one reports the problems of servers. Directors that share are
// [peers], and replicate a [notificationLog] of what was delivered. The director in charge can fail in three ways:
//
//   - If it cannot reach the receiver, the [relay] of another director delivers its messages.
//   - If it does not see a problem, it learns of it from the others; see [remoteProblems].
//   - If it does not run the notifier, the director with the next [priority] takes over.
//
// The relay also delivers the notes that were waiting on a director of a pair that has gone; see [peers.requestsOf].
//
// Some problems may show on only one director, and are still reported once; see [jointProblems].
//
// A director of a pair whose link was down asks the others before it pages; see [offlinePages].
//
// A pair without share has no such log, so its backup presumes what the master has sent; see [presumption].
//
// The package must not import luaapi, which runs the notifiers.
package notify
