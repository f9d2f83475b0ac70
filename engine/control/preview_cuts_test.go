package control

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/ipvs"
)

func TestAPreviewWarnsOfConnectionsThatARemovalCuts(t *testing.T) {
	type edit func(*config.Config)
	nothing := func(*config.Config) {}
	ownDrain := func(c *config.Config) { c.Services[0].Servers[0].Drain = time.Hour }
	noDrain := func(c *config.Config) { c.Services[0].Servers[0].NoDrain = true }
	remove := func(c *config.Config) { c.Services[0].Servers = c.Services[0].Servers[1:] }
	removeWithDrain := func(c *config.Config) {
		remove(c)
		c.Services[0].Drain = time.Hour
	}
	removeWebServer := func(c *config.Config) {
		remove(c)
		c.Services[0].Join = func(model.DynamicServer) (model.Server, error) {
			return model.Server{Checks: []model.Check{{IsHealthPage: true}}}, nil
		}
	}
	deleteService := func(c *config.Config) { c.Services = nil }

	for name, tt := range map[string]struct {
		running, next edit
		active        uint32
		wantWarning   bool
	}{
		"removed":                {nothing, remove, 4, true},
		"its own drain is 0":     {noDrain, removeWithDrain, 4, true},
		"virtual server deleted": {nothing, deleteService, 4, true},
		"not removed":            {nothing, nothing, 4, false},
		"idle":                   {nothing, remove, 0, false},
		"a web server":           {nothing, removeWebServer, 4, false},
		"its own drain":          {ownDrain, remove, 4, false},
		"drain in the same edit": {nothing, removeWithDrain, 4, false},
		"virtual server drained": {ownDrain, deleteService, 4, false},
	} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			before, after := farm(passes), farm(passes)
			tt.running(&before)
			tt.next(&after)
			mustLoad(t, e, before)
			advance(time.Minute)
			running, err := RunningOf(mustStatus(t, e))
			must(t, err)
			table := mustTable(t, kernel)
			table[0].Destinations[0].Active = tt.active
			var notes string
			p := Previewer{Running: running, Noted: func(note string) { notes += note }}

			_, err = p.Preview(t.Context(), after, table)
			must(t, err)
			p.Gone(table, func(string) bool { return true }, after)

			const warning = "removing 192.168.0.1:80 cuts its open connections (4); to let them finish, first set drain"
			if tt.wantWarning && !strings.Contains(notes, warning) {
				t.Errorf("%s: got %q, want %q", name, notes, warning)
			}
			if !tt.wantWarning && notes != "" {
				t.Errorf("%s: got %q, want no note", name, notes)
			}
		})
	}
}
