package override

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// The roll jobs of a director are one owner. Where commands are shared, its name ends in that of the director.
const (
	ownerRollJob         = model.OwnerPolicy + " roll"
	ownerRollJobOnPrefix = string(ownerRollJob) + " on "
)

// IsRollJob reports whether an owner is the roll job of some director.
func IsRollJob(o model.Owner) bool {
	return o == ownerRollJob || strings.HasPrefix(string(o), ownerRollJobOnPrefix)
}

// IsOfRoll reports whether "luavs roll" or a roll job has set an admin state to update its server. Unlike scripts that
// only have a similar name, rolls always set a grace.
func IsOfRoll(m model.AdminState) bool {
	hasNameOfRoll := IsRollJob(m.Owner) || m.Owner.IsRunningRoll()
	return hasNameOfRoll && m.Grace > 0
}

// ErrAnotherRoll is wrapped by each refusal that is due to another roll, and begins its sentence.
var ErrAnotherRoll = errors.New("another roll")

// BlocksRolls returns the refusal for other rolls if an admin state is that of a roll that may still be running. The
// group is nil if this director shares nothing.
func BlocksRolls(m model.AdminState, server string, ip netip.Addr, group *cluster.Status) error {
	const format = "%w has drained %v; wait until it has finished, or if it was killed, run: %s %v"
	switch {
	case m.Owner.IsRunningRoll():
		return fmt.Errorf(format, ErrAnotherRoll, server, "luavs resume --owner "+textfmt.ShellWord(m.Owner.Name()), ip)
	case m.RollStopped != "" && isJobOfLiveDirector(m.Owner, group):
		return fmt.Errorf("%w was interrupted at %v; check its update, and then run: luavs resume %v", ErrAnotherRoll, server, ip)
	case IsOfRoll(m) && isJobOfLiveDirector(m.Owner, group):
		return fmt.Errorf(format, ErrAnotherRoll, server, "luavs resume", ip)
	}
	return nil
}

// isJobOfLiveDirector reports whether the director of a job is connected. If not, the next job takes over its drains.
func isJobOfLiveDirector(job model.Owner, group *cluster.Status) bool {
	if group == nil {
		return job == ownerRollJob
	}
	name := strings.TrimPrefix(string(job), ownerRollJobOnPrefix)
	hasName := func(d cluster.Director) bool { return d.Name == name }
	return name == group.Name || slices.ContainsFunc(group.Directors, hasName)
}
