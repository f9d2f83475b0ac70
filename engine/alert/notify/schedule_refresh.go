package notify

import (
	"time"

	"luavs/engine/store/identity"
)

// A long refresh interval keeps its schedule across reloads and restarts. Otherwise each of those would repeat all open
// problems to a pager. A short one begins with a refresh instead, which saves a write every few seconds.

// longRefresh is the interval above which the time of the last refresh is saved.
const longRefresh = 5 * time.Minute

// A savedRefresh says when the last refresh was made, and with which settings of the notifier.
type savedRefresh struct {
	At       time.Time         `json:"at"`
	Settings identity.CodeHash `json:"settings"`
}

func (n *Notifier) isRefreshDue() bool {
	return n.settings.RefreshInterval > 0 && !time.Now().Before(n.nextRefresh)
}

// scheduleRefresh records that all open problems have just been repeated.
func (n *Notifier) scheduleRefresh() {
	now := time.Now()
	n.nextRefresh = now.Add(n.settings.RefreshInterval)
	n.refreshed = nil
	if n.settings.RefreshInterval > longRefresh {
		// If the store is full, the next version of the policy only refreshes early.
		_ = n.save(n.ownKey(refreshName), savedRefresh{At: now, Settings: n.settings.Hash})
	}
}

// restoreRefresh continues the schedule of the previous version of the policy, or of the previous process. An edited
// notifier refreshes at once instead, because the receiver has its alerts with the former labels, key or expiry.
func (n *Notifier) restoreRefresh() {
	var last savedRefresh
	n.load(n.ownKey(refreshName), &last)
	// A time in the future means that the clock was set back, which must not postpone the refresh.
	isCurrent := last.Settings == n.settings.Hash && !last.At.After(time.Now())
	if n.settings.RefreshInterval > longRefresh && isCurrent {
		n.nextRefresh = last.At.Add(n.settings.RefreshInterval)
	}
}
