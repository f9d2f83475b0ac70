package program

import (
	"os"

	"golang.org/x/sys/unix"
)

// This file passes the capabilities of a daemon without root (capabilities(7)) to its own child processes.

// InheritableCapabilities returns the capabilities that such a daemon must name in [syscall.SysProcAttr.AmbientCaps]. A
// thread that has started a program for a policy no longer passes on any, and the child may be forked from such a
// thread.
func InheritableCapabilities() []uintptr {
	if os.Geteuid() == 0 {
		return nil
	}
	// The kernel returns the capabilities as two words of 32 bits.
	const bitsPerWord = 32
	var words [2]unix.CapUserData
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	if err := unix.Capget(&header, &words[0]); err != nil {
		return nil
	}

	var permitted []uintptr
	for i, word := range words {
		for bit := range bitsPerWord {
			if word.Permitted&(1<<bit) != 0 {
				permitted = append(permitted, uintptr(i*bitsPerWord+bit))
			}
		}
	}
	return permitted
}
