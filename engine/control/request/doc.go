// Package request has what operators send to the engine, and what they get back: a [Command] such as a drain with its
// [Result] or [Forecast], a [Report] of a server's health, and the requests [Eval], [Job] and [Pause]. Their JSON forms
// are those of the API. The engine gets a command as a [Submission], which adds who has sent it.
//
// It rejects a request that is malformed. Whether the servers, jobs or policies that it names exist is for the engine
// to say.
package request
