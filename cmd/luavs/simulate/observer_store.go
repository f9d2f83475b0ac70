package simulate

import (
	"luavs/cmd/luavs/simulate/faults"
	"luavs/luaapi/bind/host"
)

func (o *observer) noteStoreReads(log *host.StoreReads) {
	o.record(func(*faults.Outcome) { o.storeReads = log })
}

// outdatedDecisions returns [faults.Outcome.Outdated]. The caller holds the lock.
func (o *observer) outdatedDecisions(t *test) map[string]faults.OutdatedDecision {
	all := map[string]faults.OutdatedDecision{}
	if o.storeReads == nil {
		return all
	}
	for _, entry := range t.lb().kernel.table() {
		names, calledAt := o.storeReads.Changed(entry.ServiceKey)
		if len(names) == 0 {
			continue
		}
		for _, d := range entry.Destinations {
			server := place{entry.ServiceKey, d.Addr}
			all[server.String()] = faults.OutdatedDecision{At: o.offset(calledAt), Name: names[0]}
		}
	}
	return all
}
