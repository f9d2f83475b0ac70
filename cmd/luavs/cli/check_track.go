package cli

import (
	"fmt"
	"io"

	"luavs/engine/config"
)

// printTracks lists the checks that each vrrp and announce of a policy tracks.
func printTracks(w io.Writer, c config.Config) {
	for _, t := range c.Tracks {
		weight := ""
		switch {
		case t.WeightAdvised:
			weight = ", with the weight from the file"
		case t.Weight != 0:
			weight = fmt.Sprintf(", with weight %+d", t.Weight)
		}
		fmt.Fprintf(w, "%s: %s tracks %s%s\n", c.Name, t.Of, t.Server.Name, weight)
	}
}
