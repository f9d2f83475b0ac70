// Package notify reports problems and their resolution to a [Receiver]: by mail, by webhook or through a function.
//
// A [Notifier] keeps no queue of events. Once the list of problems has stopped changing, it compares that list with the
// problems that it has already reported, and sends the difference as one message. Ten thousand servers behind a dead
// switch therefore cause one mail, a failed message is rebuilt from newer facts, and neither a reload nor a restart
// repeats or loses a message.
//
// Each round takes the open problems through these stages, which round.go lists. A stage is in the file of its name,
// and its details are in the files that begin with that name.
//
//  1. inhibit leaves out noise: servers that flap or are starting, and the consequences of another problem.
//  2. assign finds out which problems this director reports; see [responsibility].
//  3. gather notices changes, and lets those that belong together share a message.
//  4. pause holds back news while an operator says so. Nothing else holds back a critical problem.
//  5. schedule ends the round unless a report is due.
//  6. compare builds the [report], from the problems that the notifier covers and those that the receiver knows of.
//  7. coordinate drops what another director has delivered, and adds what one could not.
//  8. deliver sends the report, the most urgent first, and splits a message that the receiver rejects.
//  9. retry sets the time of the next attempt.
//  10. record tells the other directors what has arrived, and saves it.
//
// A problem counts as reported only when it was delivered. If it is unknown whether a message has arrived, the state of
// its problem is sent again; see [reportedProblem.Unconfirmed]. Only what cannot be rebuilt is saved until it is
// delivered: the notes that the policy has added, a critical problem that may end in the meantime, and mail for a
// recipient that the server has deferred while it accepted others.
//
// # Several directors
//
// Directors that share are [peers], and replicate a [notificationLog] of what was delivered. A pair without share has
// no such log, so its backup presumes what the master has sent; see [presumption]. Two stages cover for the director
// in charge:
//
//   - In assign, the director with the next [priority] takes over from one that does not run the notifier. One that
//     does not see a problem learns of it from the others ([remoteProblems]), and a problem that may show on only some
//     directors is reported once ([jointProblems]).
//   - In coordinate, the [relay] delivers the messages of a director that cannot reach the receiver, and the notes of
//     one that has gone. A director whose link was down asks the others before it pages ([offlinePages]).
package notify
