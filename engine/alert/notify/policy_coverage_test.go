//go:build !mutate

package notify_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/store"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// allFilesWebhook declares a notifier that covers the virtual servers and the VIPs of all policy files.
const (
	allFilesWebhook = `notify.webhook { url = "http://chat/", services = "*" }`
	ownFileWebhook  = `notify.webhook { url = "http://chat/", services = {} }`
)

func TestANotifierInAFileOfItsOwnCoversAllFiles(t *testing.T) {
	tests := []struct {
		rule, notifier string
		wantAlerts     []string
	}{
		{
			rule:       "with an asterisk it covers the other files",
			notifier:   allFilesWebhook,
			wantAlerts: []string{"problem server-down"},
		},
		{
			rule:       "without one too",
			notifier:   chatWebhook,
			wantAlerts: []string{"problem server-down"},
		},
		{rule: "with an empty list it covers none", notifier: ownFileWebhook},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				chat := &receiver{}
				d := startDirector(t, chat.mocks(), shop("web1"))
				own := d.load("alerts.lua", tt.notifier)
				defer own.Close(t.Context())
				d.activate(own)

				d.fail("web1")
				advance(2 * time.Minute)

				chat.wantAlerts(t, tt.wantAlerts...)
			})
		})
	}
}

func TestAPolicyIsRejectedIfANotifierNamesAVirtualServerThatItLacks(t *testing.T) {
	source := `notify.webhook { url = "http://chat/", services = "blog" }`

	_, err := policy.Load(t.Context(), "shop.lua", []byte(source), policy.Options{})

	wantError(t, err, `services = "*" covers those of all files`)
}

// runVIPs gives the director a running set of VIPs, for the policies that it loads from now on. With a simulated
// kernel, the director becomes the master of each VIP that is declared.
func (d *director) runVIPs() *vrrp.Set {
	vips := vrrp.NewSet(vrrp.Options{
		Log:     d.options.Log,
		History: d.engine.History(),
		Saver:   store.Volatile().Records("yield"),
		Kernel:  ipvs.NewMemory(),
		Health:  d.engine.Health,
	})
	var running sync.WaitGroup
	running.Go(func() { vips.Run(d.t.Context()) })
	d.t.Cleanup(running.Wait)
	d.options.VIPs = vips
	return vips
}

func TestOnlyAnActiveNotifierForAllFilesNotesTheFailoverOfAnotherFile(t *testing.T) {
	vip := vrrp.Spec{Name: "web", Policy: "web.lua", ID: 51, Interface: "eth0", Every: time.Second, Version: 3}
	tests := []struct {
		rule, notifier string
		wantAlerts     []string
	}{
		{rule: "for all files", notifier: allFilesWebhook, wantAlerts: []string{"note note"}},
		{rule: "for its own file", notifier: ownFileWebhook},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				chat := &receiver{}
				d := startDirector(t, chat.mocks(), shop())
				vips := d.runVIPs()
				d.reload(tt.notifier)
				inactive := d.load("inactive.lua", tt.notifier)
				defer inactive.Close(t.Context())

				vips.Declare([]vrrp.Spec{vip})
				advance(time.Minute)

				chat.wantAlerts(t, tt.wantAlerts...)
				if saved := d.options.Store.Values("inactive.lua").Names(""); len(saved) > 0 {
					t.Errorf("got the saved values %q for the inactive policy, want none", saved)
				}
			})
		})
	}
}
