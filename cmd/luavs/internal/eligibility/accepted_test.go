//go:build !race

package eligibility

import "slices"

// These layouts have two farms that count for the same vrrp.
var twoFarms = []string{
	"web and db", "web and db, prefer", "web and db, track", "web and db, weights", "slow web and db", "web from a source and db",
	"web with fail_open and db", "two ports with fail_open and db", "vrrp; web; db", "idle monitor; web; db",
	"two vrrps, web and staging", "a group, web and staging", "two VIPs, web and staging",
}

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
	{lost, "A master stays eligible while any server is up. The manual has a recipe for the loss of one farm.", layoutsByFault{
		"lb1 loses A":              and(twoFarms, "two vrrps; web; big staging", "web and a local redirect", "web with a local backup"),
		"lb1 loses B":              and(twoFarms, "vrrp; big web; db", "farm monitor; web; db", "farm monitor; unchecked web; db"),
		"lb1 loses A, lb2 loses B": vrrpsOfOneFile,
		"A hangs for lb1":          {"web with fail_open and db", "two ports with fail_open and db"},
		"A closed, lb1 loses B":    {"web and db"},
	}},
	{lost, "If the file of the vrrp has a virtual server, other files do not count.", layoutsByFault{
		"lb1 loses B":        {"web; db"},
		"A off, lb1 loses B": {"web; db"},
		"A off, yield":       {"web; db"},
	}},
	{lost, "Without checks, a director cannot know whether it reaches a farm.", layoutsByFault{
		"lb1 loses A":        {"unchecked web and db"},
		"B off, lb1 loses A": {"unchecked web and db"},
		"lb2 loses B, yield": {"unchecked web and db"},
	}},
	{lost, "A forced server fails its checks on both directors, so the backup has no evidence that it would do better.", layoutsByFault{
		"A forced, lb1 loses A": {"web", "web and db", "recipe"},
	}},
	{lost, "A backup whose only site is down is ineligible, even if the program that it monitors works.", layoutsByFault{
		"A off, lb1 loses the watched": haproxyBesideWeb,
		"A off, yield":                 haproxyBesideWeb,
	}},
	{lost, "The policy says that a director without the watched program is ineligible, so it relieves no master.", layoutsByFault{
		"lb2 loses the watched, yield":     and(unweightedTracks, "haproxy monitor, priority; web"),
		"watched off, yield":               unweightedTracks,
		"watched off, lb1 loses the farms": unweightedTracks,
	}},
	{lost, "A monitor beside the vrrp outweighs one of two farms, because clients may need what it watches.", layoutsByFault{
		"lb2 loses A, lb1 loses the watched": {"idle monitor; web; db"},
	}},
	{lost, "A monitor in the file of a checked site moves no VIP, and the policy closes the site instead.", layoutsByFault{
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
	{lost, "When the hold of its isolation ends, the backup is called ready for up to 30 seconds.", layoutsByFault{
		"lb2 loses A, closed": {"shared big web, prefer"},
	}},

	{needlessMove, "LuaVS cannot tell whether clients need what a monitor beside the vrrp watches.", layoutsByFault{
		"lb1 loses the watched": {
			"idle monitor; web", "idle monitor; web; db", "idle monitor, prefer; web", "slow idle monitor; web",
			"idle monitor; web; other vrrp and big staging",
		},
		"A off, lb1 loses the watched":       {"idle monitor; web; db", "slow idle monitor; web"},
		"lb2 loses A, lb1 loses the watched": {"idle monitor; web; db", "slow idle monitor; web"},
		"watched off, lb1 loses the farms":   {"uplink monitor; web"},
	}},
	{needlessMove, "With priority, dead monitors make a director ineligible, and the master notices them first.", layoutsByFault{
		"watched off":                      {"haproxy monitor, priority; web"},
		"watched off, yield":               {"haproxy monitor, priority; web"},
		"watched off, lb1 loses the farms": {"haproxy monitor, priority; web"},
	}},
	{needlessMove, "Eligibility goes by the checks, although the default of fail_open lets the master serve meanwhile.", layoutsByFault{
		"watched off, lb1 loses the farms": unweightedTracks,
		"A's page fails for lb1 first":     {"recipe, slow web"},
		"A's page returns for lb2 first":   {"recipe, slow web"},
	}},
	{needlessMove, "The vrrps of one file are eligible together.", layoutsByFault{
		"lb1 loses B":        {"two vrrps; web; big staging"},
		"A off, lb1 loses B": vrrpsOfOneFile,
		"B off, lb1 loses A": vrrpsOfOneFile,
	}},
	{needlessMove, "Each director lacks one service, and only the master's counts against it.", layoutsByFault{
		"lb1 loses A, lb2 loses B":           {"web; db", "vrrp; big web; db", "farm monitor; web; db", "farm monitor; unchecked web; db"},
		"lb2 loses A, lb1 loses the watched": and(unweightedTracks, "web and db, weights"),
	}},
	{needlessMove, "The VIP of a closed site goes to a director on which some server passes.", layoutsByFault{
		"lb1's server off in a closure": {"shared local web"},
		"A off in a closure":            {"shared vrrp; web; staging only on lb2"},
	}},
	{needlessMove, "A director with weights preempts although it fails open, and hands over again after 20 seconds.", layoutsByFault{
		"lb1 loses A, short closure":             {"shared web, prefer and weights"},
		"lb1 loses A, long closure":              {"shared web, prefer and weights"},
		"lb1 loses A, and restarts in a closure": {"shared web, prefer and weights"},
	}},
}
