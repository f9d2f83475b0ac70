// Package daemon is the process behind luavs run. [Run] opens the data plane, the sockets and the state
// file that a [Config] names, connects the engine to the policies, and stops the parts in the right order.
//
// It knows nothing of flags: package cli fills in the Config.
package daemon
