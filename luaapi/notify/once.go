package notify

import (
	"context"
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
