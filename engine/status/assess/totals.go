package assess

import (
	"fmt"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// Totals are figures of one virtual server, or of all.
type Totals struct {
	Servers     int     `json:"servers"`
	Up          int     `json:"up"`
	Unchecked   int     `json:"unchecked,omitempty"` // those of Up whose state proves nothing
	Forced      int     `json:"forced,omitempty"`    // the others of Up that are up only by force
	Connections int     `json:"connections"`         // active ones
	Rate        float32 `json:"rate"`                // new connections per second
	ByteRate    float32 `json:"byte_rate"`
}

func totalsOf(s *status.ServiceStatus) Totals {
	t := Totals{Servers: len(s.Servers), Rate: s.Rate(), ByteRate: s.ByteRate}
	for i := range s.Servers {
		srv := &s.Servers[i]
		t.Connections += int(srv.Active)
		if !IsUp(srv) && !srv.Standby {
			continue
		}
		t.Up++
		if srv.Unchecked {
			t.Unchecked++
		} else if srv.Force != nil && srv.Health != model.StateUp {
			t.Forced++
		}
	}
	for _, srv := range s.Outline {
		t.Servers++
		t.Up++
		t.Connections += int(srv.Active)
	}
	for _, m := range s.Members {
		if m.Guest {
			t.Connections += int(m.Active)
		}
	}
	return t
}

// Plus returns the sum of two totals.
func (t Totals) Plus(o Totals) Totals {
	return Totals{
		Servers: t.Servers + o.Servers, Up: t.Up + o.Up, Unchecked: t.Unchecked + o.Unchecked, Forced: t.Forced + o.Forced,
		Connections: t.Connections + o.Connections, Rate: t.Rate + o.Rate, ByteRate: t.ByteRate + o.ByteRate,
	}
}

// UpText returns a text such as "2 of 3 servers up".
func (t Totals) UpText() string {
	return fmt.Sprintf("%d of %s up", t.Up, textfmt.Count(t.Servers, "server"))
}

// ProvenText says how many servers are known to be up, and how many only count as up.
func (t Totals) ProvenText() string {
	if t.Unchecked > 0 && t.Unchecked == t.Servers {
		return textfmt.Count(t.Unchecked, "server") + " unchecked"
	}
	text := fmt.Sprintf("%d of %s up", t.Up-t.Unchecked-t.Forced, textfmt.Count(t.Servers, "server"))
	if t.Unchecked > 0 {
		text += fmt.Sprintf(", %d unchecked", t.Unchecked)
	}
	if t.Forced > 0 {
		text += fmt.Sprintf(", %d forced", t.Forced)
	}
	return text
}
