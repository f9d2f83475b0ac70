package control

import "testing"

func TestAStartUpdatesEachSharedCheckOnce(t *testing.T) {
	const services, servers = 200, 5
	l := idleLoop(t.Context())
	l.activate(sharingFarm(services, servers, tcpCheck(0)))

	l.readKernel()

	if got := len(l.sharedChecks.inOrder); got != servers {
		t.Errorf("%d updates of all %d services are due, want %d", got, services, servers)
	}
}
