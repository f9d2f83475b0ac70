package notify

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/share"
	"luavs/luaapi/vm"
)

// sameLineWithin is the time in which equal lines of several directors are one.
const sameLineWithin = time.Minute

func (n *Notifier) job() string { return filepath.Base(n.host.Name) + " " + n.id }

// checkLeader finds out whether another director tells of the servers. Without etcd each does: a message too
// many is better than none. The one that takes over goes on from what was told.
func (n *Notifier) checkLeader(ctx context.Context) {
	term, err := n.host.Candidate.Term(ctx, n.job())
	isStandby := term == nil && !errors.Is(err, share.ErrAlone)
	if n.isStandby && !isStandby {
		n.Observe("")
	}
	n.isStandby = isStandby
	if n.isShared() {
		n.toldShared = nil
	}
}

func (n *Notifier) isShared() bool { return n.host.Candidate.Group.IsDeclared() }

// addOnce adds a line, unless another director has just added the same.
func (n *Notifier) addOnce(L *lua.LState, line string) {
	first := true
	if n.isShared() {
		key := share.Key{Topic: n.job(), Name: fmt.Sprintf("%x", share.Hash(line))}
		vm.Wait(L, func(ctx context.Context) { first = n.host.Candidate.Group.Values.Claim(ctx, key, sameLineWithin) })
	}
	if first {
		n.Add(line)
	}
}
