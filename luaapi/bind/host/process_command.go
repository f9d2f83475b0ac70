package host

import (
	"time"

	lua "github.com/yuin/gopher-lua"
)

// maxQueueTime keeps programs that never exit from blocking the handlers of a policy for ever.
const maxQueueTime = 5 * time.Minute

// queuedType names the metatable of the commands that may wait.
const queuedType = "luavs.queued_command"

// QueuedProcesses implements queued(COMMAND) for the built-in library. It returns a copy of a table for exec.run or
// exec.start, whose program waits for a slot.
func QueuedProcesses(L *lua.LState) int {
	command := L.NewTable()
	L.CheckTable(1).ForEach(command.RawSet)
	command.Metatable = L.NewTypeMetatable(queuedType)
	L.Push(command)
	return 1
}

// MaxProcessWait returns how long a command may wait for a slot, which is zero unless it is a result of [QueuedProcesses].
func MaxProcessWait(L *lua.LState, command *lua.LTable) time.Duration {
	if command.Metatable == L.NewTypeMetatable(queuedType) {
		return maxQueueTime
	}
	return 0
}
