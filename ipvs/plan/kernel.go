package plan

import (
	"time"

	"luavs/ipvs"
)

// A Kernel holds the IPVS table: [ipvs.Client] or [ipvs.Memory].
type Kernel interface {
	Table(keys ...ipvs.ServiceKey) (ipvs.Table, error)
	Apply(changes []ipvs.Change) []error
}

// ResyncEvery is how often the IPVS table is usually read, and so the longest time for which
// drift lasts.
const ResyncEvery = 5 * time.Second
