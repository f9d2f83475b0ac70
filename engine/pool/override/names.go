package override

import "slices"

// Names returns a new list of the names in the fields Server and Servers of an order. An order with neither has one
// empty name.
func Names(server string, servers []string) []string {
	switch {
	case servers == nil:
		return []string{server}
	case server == "":
		return slices.Clone(servers)
	}
	return append([]string{server}, servers...)
}
