package proxy

import (
	"math"
	"sync/atomic"
)

// A tag says whom an event of epoll is for. The file descriptor cannot say that, because another socket may have its
// number by then. The kernel even goes on reporting a closed socket for as long as a copy of it is open, and each
// program that LuaVS starts has such copies for a moment.
//
// Listeners have positive tags, and the sockets of connections and flows have negative ones.
type tag int32

// wakeTag is the tag of a worker's eventfd.
const wakeTag tag = 0

func (t tag) isListener() bool { return t > wakeTag }

// lastListenerTag is the tag of the newest listener.
var lastListenerTag atomic.Int32

func newListenerTag() tag { return tag(lastListenerTag.Add(1)) }

// newTag returns the tag for a socket of a connection or flow. It repeats only after two billion others.
func (w *worker) newTag() tag {
	w.lastTag = (w.lastTag - 1) | math.MinInt32
	return w.lastTag
}
