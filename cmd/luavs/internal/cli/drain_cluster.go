package cli

import (
	"io"
	"strings"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/status"
)

// printClusterDrains prints the servers whose drain has not finished on all directors.
func printClusterDrains(w io.Writer, s status.ServiceStatus) {
	for _, srv := range s.Servers {
		if srv.ClusterDrain == nil {
			continue
		}
		if pending := srv.ClusterDrain.Pending; len(pending) > 0 {
			terminal.Fprintf(w, "  drain of %s is still in progress on %s\n", srv.Addr, strings.Join(pending, ", "))
		}
		if unknown := srv.ClusterDrain.Unknown; len(unknown) > 0 {
			terminal.Fprintf(w, "  drain of %s is unconfirmed: %s\n", srv.Addr, strings.Join(unknown, "; "))
		}
	}
}
