package reload

import (
	"maps"
	"slices"

	"luavs/engine/config"
)

// rejectJobWithoutOnce rejects an edited file with a cron job that needs the option once. A last good version goes on
// without it, and keeps following its data.
func (c *changePlan) rejectJobWithoutOnce() {
	if !hasOtherDirectors(c.result()) {
		return
	}
	c.rejectLast(func(next config.Config) error {
		if c.unedited[next.Name] {
			return nil
		}
		return next.JobsWithoutOnce()
	})
}

// rejectFirstPeers rejects the file that would make the active job of another file need the option once. A last good
// version may lack it among several directors already, and then holds back no other file.
func (c *changePlan) rejectFirstPeers() {
	if hasOtherDirectors(c.active) {
		return
	}
	all := c.result()
	c.rejectLast(func(next config.Config) error {
		if !next.HasOtherDirectors() {
			return nil
		}
		var configs []config.Config
		for _, file := range slices.Sorted(maps.Keys(all)) {
			configs = append(configs, all[file])
		}
		return config.RequireOnce(configs...)
	})
}

func hasOtherDirectors(byFile map[string]config.Config) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(byFile)), config.Config.HasOtherDirectors)
}
