package failover

import "slices"

var (
	haproxyBesideWeb = []string{"haproxy monitor; web", "haproxy monitor, prefer; web", "haproxy monitor, priority; web"}
	unweightedTracks = []string{"web and db, track", "recipe, track"}
	vrrpsOfOneFile   = []string{"two vrrps, web and staging", "two vrrps; web; big staging"}

	// Each director of these closes the site for both.
	closedByEither = []string{"handlers", "handlers, prefer", "handlers, isolation", "job"}
)

func and(layouts []string, more ...string) []string { return slices.Concat(layouts, more) }

// exceptions has every cell that is not right. Accept a new one only if each rule that would cure it harms another.
var exceptions = []exception{
	{lost, "A local standby passes its checks like any other server.", layoutsByFault{
		"lb1 loses A": {"web with a local backup"},
	}},
	{lost, "The vrrps of one file move together.", layoutsByFault{
		"lb1 loses A, lb2 loses B": vrrpsOfOneFile,
	}},
	{lost, "With priority, the directors cannot compare what they serve. A program that clients need belongs in track.", layoutsByFault{
		"lb1 loses the watched": {"haproxy monitor, priority; web"},
	}},
	{lost, "Without checks, a director cannot know whether it reaches a farm.", layoutsByFault{
		"lb1 loses A":        {"unchecked web and db"},
		"B off, lb1 loses A": {"unchecked web and db"},
		"lb2 loses B, yield": {"unchecked web and db"},
	}},
	{lost, "A backup whose only site is down is ineligible, even if the program that it monitors works.", layoutsByFault{
		"A off, lb1 loses the watched": haproxyBesideWeb,
		"A off, yield":                 haproxyBesideWeb,
	}},
	{lost, "The policy says that a director without the watched program is ineligible, so it relieves no master.", layoutsByFault{
		"lb2 loses the watched, yield":     unweightedTracks,
		"watched off, yield":               unweightedTracks,
		"watched off, lb1 loses the farms": unweightedTracks,
	}},
	{lost, "The policy closes the site before the VIP moves.", layoutsByFault{
		"lb1 loses the database": and(closedByEither, "handlers, no share", "handlers in charge", "job in charge"),
	}},
	{lost, "A closure holds on both directors, although only one has lost the database. A job can ask who is in charge.", layoutsByFault{
		"lb1 loses all":          and(closedByEither, "handlers in charge"),
		"lb2 loses all":          closedByEither,
		"lb2 loses the database": closedByEither,
	}},
	{lost, "The handler of the new master ran while it was not in charge, and does not run again.", layoutsByFault{
		"database dead, lb1 restarts early": {"handlers in charge"},
	}},

	{needlessMove, "LuaVS cannot tell whether clients need what a monitor beside the vrrp watches.", layoutsByFault{
		"lb1 loses the watched": {
			"idle monitor; web", "idle monitor; web; db", "idle monitor, prefer; web", "slow idle monitor; web",
			"idle monitor; web; other vrrp and big staging", "web and idle monitor",
		},
		"A off, lb1 loses the watched":     {"idle monitor; web; db"},
		"watched off, lb1 loses the farms": {"uplink monitor; web"},
	}},
	{needlessMove, "The backup recovers first, while the master's servers take clients before they are up.", layoutsByFault{
		"watched off, lb1 loses the farms": unweightedTracks,
	}},
	{needlessMove, "The recipe tracks servers that are down, although they keep their clients by default.", layoutsByFault{
		"A's page fails for lb1 first":   {"recipe, slow web"},
		"A's page returns for lb2 first": {"recipe, slow web"},
	}},
	{needlessMove, "The vrrps of one file are eligible together.", layoutsByFault{
		"lb1 loses A":        vrrpsOfOneFile,
		"lb1 loses B":        vrrpsOfOneFile,
		"A off, lb1 loses B": vrrpsOfOneFile,
		"B off, lb1 loses A": vrrpsOfOneFile,
	}},
	{needlessMove, "A tracked check counts for more than a farm.", layoutsByFault{
		"lb2 loses A, lb1 loses the watched": and(unweightedTracks, "web and db, weights"),
	}},
	{needlessMove, "The VIP of a closed site goes to a director on which some server passes.", layoutsByFault{
		"lb1's server off in a closure": {"shared local web"},
	}},
}
