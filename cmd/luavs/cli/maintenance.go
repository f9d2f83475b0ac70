package cli

import "luavs/engine/control/request"

func maintenanceCommand() command {
	o := newMarkOptions(request.DoMaintenance)
	return command{
		name:     "maintenance",
		operands: someServers,
		summary:  "Take a server out of rotation, and cut off its connections after the policy's drain time, if any",
		example:  `luavs maintenance web1 --deadline 0s --why "bad disk"`,
		flags:    o.drainFlags(),
		run:      o.drain,
	}
}
