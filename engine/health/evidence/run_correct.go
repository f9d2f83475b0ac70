package evidence

import (
	"net/netip"

	"luavs/checks/check"
	"luavs/ipvs"
)

// keepReasonOfFirstTry lets a second try that has timed out like the first name the declared timeout, and not its own
// shorter one.
func keepReasonOfFirstTry(r *Run) {
	if r.HasResult || r.FirstTry == nil {
		return
	}
	bothTimedOut := r.FirstTry.Cause == check.Timeout && r.Result.Cause == check.Timeout
	if bothTimedOut && r.FirstTry.Contact == r.Result.Contact {
		r.Result.Reason = r.FirstTry.Reason
	}
}

// Machine describes the network configuration of the director.
type Machine interface {
	// Unheard returns why the director's kernel drops incoming packets from an address, or "" if it accepts them.
	Unheard(from netip.Addr) (reason string)
}

// ignoreBlockedReply turns a timeout into an unknown outcome if the director itself would have dropped the reply.
//
// This concerns checks that go through IPVS with direct routing or a tunnel. The server then replies from the virtual
// IP, and by default Linux drops packets whose source is one of its own addresses.
func ignoreBlockedReply(r *Run) {
	timedOutThroughIPVS := r.Check.ViaService && r.Result.Cause == check.Timeout
	if !timedOutThroughIPVS || r.Machine == nil {
		return
	}

	// A check through IPVS is never shared, so the first server is the only one.
	destination := r.Server.Destination
	repliesFromVIP := destination.Forward == ipvs.Direct || destination.Forward == ipvs.Tunnel
	if !repliesFromVIP {
		return
	}

	vip := r.Service.Spec.Addr.Addr()
	if r.Service.Spec.FWMark != 0 {
		// A firewall mark has no address, so the check names the virtual IP that it connects to.
		vip = r.Check.Target(destination.Addr).Addr()
	}
	if reason := r.Machine.Unheard(vip); reason != "" {
		r.Result.Outcome = check.Unknown
		r.Result.Cause = check.Local
		r.Result.Reason = reason
	}
}

func failTracked(r *Run) {
	if r.Check.Tracked {
		r.Result = AsTracked(r.Result)
	}
}

// AsTracked returns a result as it counts for a tracked check. A check that could not run says nothing about a real
// server, but it does show that something is wrong with the director, so an unknown outcome becomes a failure.
func AsTracked(result check.Result) check.Result {
	if result.Outcome == check.Unknown {
		result.Outcome = check.Fail
	}
	return result
}
