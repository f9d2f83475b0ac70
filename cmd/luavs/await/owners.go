package await

import (
	"fmt"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
)

// OwnedMarks returns all marks of a server.
func OwnedMarks(srv status.ServerStatus) []model.Mark {
	if srv.Mark == nil {
		return nil
	}
	return append([]model.Mark{*srv.Mark}, srv.OtherMarks...)
}

// DescribeOwners names the owners of a server, with their reasons.
func DescribeOwners(srv status.ServerStatus) string {
	var owners []string
	for _, m := range OwnedMarks(srv) {
		owners = append(owners, fmt.Sprintf("%s (%s)%s", m.Owner, m.WhyText(), Expiry(m)))
	}
	return terminal.Line(strings.Join(owners, ", "))
}

// Expiry says when a mark ends by itself, if it does.
func Expiry(m model.Mark) string {
	if m.Expires.IsZero() {
		return ""
	}
	return " until " + m.Expires.Local().Format(time.DateTime)
}
