package notify

import "testing"

const namesakePath = "/etc/shop/policy.lua"

// addNamesake gives a director a second policy file with the name of the first, so that both go by their paths.
func (r *rig) addNamesake() {
	h := r.bench.Host
	h.Name = namesakePath
	h.Store.Share(nil, []string{h.Name, "/etc/blog/policy.lua"})
	r.reload()
}

func TestANewMasterContinuesThePageOfAFileWithANamesake(t *testing.T) {
	for name, isFormerRelease := range map[string]bool{"this release": false, "0.18.0": true} {
		t.Run(name, func(t *testing.T) {
			withPeers(t, 2, "", func(s *site) {
				if isFormerRelease {
					// It logs the base name, as this release does for a file without a namesake.
					s.lb[0].bench.Host.Name = namesakePath
					s.lb[0].reload()
				} else {
					s.lb[0].addNamesake()
				}
				s.lb[1].addNamesake()
				s.expect(atLength)

				s.running = s.lb[:1]
				outage := serverDown("shop", 1)
				outage.Policy = namesakePath
				s.setOpen(outage)
				opened := s.expect(promptly, "lb1 problem server-down")

				s.running = s.lb[1:]
				s.elect(1)
				s.expect(atLength)

				s.setOpen()
				s.wantSameKey(opened, s.expect(atLength, "lb2 resolved server-down"))
			})
		})
	}
}
