package vrrp

import "testing"

func TestAPacketMayBeTooShortForAnID(t *testing.T) {
	for body, want := range map[string]uint8{"": 0, "31": 0, "31 33": 51, "31 00": 0, "31 00 00 ff 00 64 00 00": 0} {
		p := packet{body: fromHex(t, body)}

		expect(t, "ID in "+body, p.id(), want)
	}
}
