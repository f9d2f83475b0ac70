package await

import (
	"fmt"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
)

// DescribeOwners names the owners of a server, with their reasons.
func DescribeOwners(srv status.ServerStatus) string {
	var owners []string
	for _, m := range srv.AdminStates() {
		owners = append(owners, fmt.Sprintf("%s (%s)%s", m.Owner, m.WhyText(), Expiry(m)))
	}
	return terminal.Line(strings.Join(owners, ", "))
}

// Expiry says when an admin state ends by itself, if it does.
func Expiry(m model.AdminState) string {
	if m.Expires.IsZero() {
		return ""
	}
	return " until " + m.Expires.Local().Format(time.DateTime)
}
