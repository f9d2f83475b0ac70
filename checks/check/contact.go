package check

// A Contact says how far a failed run has got with the server. It tells a slow server from a dead one, which both
// have the cause [Timeout]. Directors exchange the values, so they must not change.
type Contact uint8

const (
	// NoContact means that the server is not known to have accepted a TCP connection.
	NoContact Contact = iota

	// Accepted means that the server has accepted the connection, or has sent the datagram that a function evaluates.
	Accepted

	// Mismatched means that the server has also sent something else than the response that the run was waiting for.
	Mismatched
)

// Observed returns the result as it would be without an earlier verdict against the server. Use it to ask whether the
// server can be reached, and the result itself to ask whether it may get clients.
func (r Result) Observed() Result {
	r.Contact = max(r.Contact, r.WithdrawnContact)
	r.WithdrawnContact = NoContact
	return r
}

// IsLate reports whether the check has failed only because a server that accepts connections did not respond in time.
func (r Result) IsLate() bool {
	return r.Cause == Timeout && r.Contact == Accepted && r.IsLateOrWrong()
}

// IsLateAgent reports whether the check has passed only because an agent that accepts connections did not reply in time.
func (r Result) IsLateAgent() bool { return r.NoReply && r.Contact == Accepted }

// IsLateOrWrong reports whether the check has reached the server, and has failed because of its response. It is false
// for an explicit verdict, and for a server with another role.
func (r Result) IsLateOrWrong() bool {
	if r.Outcome != Fail || r.Standby || r.Orphan {
		return false
	}
	switch r.Cause {
	case TLS, Protocol, Status, Header, Body:
		return true
	case Timeout, Refused, Unreachable:
		// A server that has run out of workers may accept a connection only to reset it. And once it has responded, the
		// function of its check may fail to reach another service.
		return r.Contact != NoContact
	}
	return false
}
