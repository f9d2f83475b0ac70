package ipvs

import (
	"fmt"
	"io/fs"
	"syscall"
	"testing"
)

func TestTheDefaultLengthOfSyncMessagesFitsTheMTU(t *testing.T) {
	for d, want := range map[Daemon]int{
		{Role: Master, Interface: "lo"}:   1472,
		{Role: Backup, Interface: "lo"}:   65507,
		{Role: Backup, Interface: "eth0"}: 1472,
	} {
		m := NewMemory()

		must(t, m.StartDaemon(d))

		expect(t, fmt.Sprint(d.Role, " on ", d.Interface), m.daemons[d.Role].MaxLen, want)
	}
}

func TestMemoryRunsOneDaemonOfEachRole(t *testing.T) {
	m := NewMemory()
	must(t, m.StartDaemon(testDaemon))

	expectError(t, "start a second master", m.StartDaemon(testDaemon), fs.ErrExist)
	expectError(t, "stop the backup", m.StopDaemon(Backup), ErrNoDaemon)
}

func TestSyncDaemonsAndMixedFamiliesExcludeEachOther(t *testing.T) {
	mixed := tunnelAdditions(IPIP)
	mixed[0].Destination.Addr = addr("[2001:db8::9]:80")
	withTunnel := memoryWith(t, 1)
	must(t, withTunnel.Apply(mixed)...)
	withDaemon := memoryWith(t, 1)
	must(t, withDaemon.StartDaemon(testDaemon))

	expectError(t, "start", withTunnel.StartDaemon(testDaemon), syscall.EINVAL)
	expectResults(t, withDaemon.Apply(mixed), syscall.EINVAL)
}
