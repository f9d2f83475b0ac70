package doctor

import (
	"fmt"
	"slices"

	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

func (e *ruleContext) installed() {
	entry, exists := e.table[e.service.ServiceKey]
	hasWeight := func(d ipvs.DestinationEntry) bool { return d.Weight > 0 }
	switch {
	case e.table == nil:
	case !exists:
		e.report(Finding{
			Name: ServiceMissing, Severity: possible,
			Effect:   "Clients are not served until LuaVS applies this policy.",
			Evidence: "the virtual server is not in the IPVS table",
			Advice:   "Start LuaVS with this policy. If it is running, luavs status says why the policy is not applied.",
		})
	case !slices.ContainsFunc(entry.Destinations, hasWeight):
		e.report(Finding{
			Name: NoServer, Severity: e.problemIf(true),
			Effect:   "New clients are refused.",
			Evidence: "the IPVS table has no server with a weight above 0",
			Advice:   "Run " + command("luavs why", e.service.Name) + " to see the reason.",
		})
	}
}

func (e *ruleContext) connectionLimits() {
	if e.service.Load.Full {
		e.report(Finding{
			Name: NoServer, Severity: e.problemIf(true),
			Effect:   "New clients are refused.",
			Evidence: "every server has reached its connection limit",
			Advice:   "Raise upper_threshold, which also counts recently closed connections, or add servers.",
		})
	}
}

// backupOnly follows the kernel, which ignores the sysctl unless a backup sync daemon runs.
func (e *ruleContext) backupOnly() {
	if !e.runsSyncBackup() || e.sysctls[vsBackupOnly] == 0 {
		return
	}
	vip := e.service.Addr.Addr()
	master, floating := e.site.Floating[vip]
	a, assigned := e.addresses[vip]
	if assigned && !a.link.onlyHolds() {
		master = true
	}
	lacksVIP := vip.IsValid() && !e.holds(vip)
	mayBeBackup := floating || lacksVIP || e.isServingBackup()
	if !master && mayBeBackup {
		return
	}
	e.report(Finding{
		Name: BackupOnly, Severity: e.problemIf(master),
		Effect:   "Clients that reach this director are not forwarded, because IPVS takes it for a backup.",
		Evidence: e.show(vsBackupOnly) + ", and a backup sync daemon is running",
		Fix:      []string{vsBackupOnly.set(0)}, // but see guardBackupOnly
	})
}

// stuckClients reports the sysctl that keeps clients on a server that has left the rotation.
func (e *ruleContext) stuckClients() {
	sysctls := hostcheck.Sysctls{ExpireFlows: !e.isOff(vsExpireNodest)}
	if sysctls.OfRemoval(e.service.Service) != "" {
		e.report(Finding{
			Name: ClientsStuck, Severity: Hint,
			Effect:   "Clients that keep their port get no response for minutes after their server is removed.",
			Evidence: e.show(vsExpireNodest),
			Fix:      []string{vsExpireNodest.set(1)},
		})
	}
}

func (e *ruleContext) defense() {
	const dropping = 2 // and above; 1 only waits for a memory shortage
	if e.sysctls[vsDropPacket] >= dropping {
		e.report(Finding{
			Name: DefenseDrops, Severity: Problem,
			Effect:   "IPVS drops a share of new connections, as a defence against floods.",
			Evidence: e.show(vsDropPacket),
			Fix:      []string{vsDropPacket.set(0)},
		})
	}
}

func (e *ruleContext) hashWeights() {
	const slots = 256 // with the default CONFIG_IP_VS_SH_TAB_BITS
	var sum int64
	weighted := 0
	for _, d := range e.service.Servers {
		sum += int64(d.Weight)
		weighted += min(d.Weight, 1)
	}
	if e.service.Scheduler == "sh" && weighted > 1 && sum > slots {
		e.report(Finding{
			Name: HashWeights, Severity: Hint,
			Effect:   "Some servers get too few clients or none, and the others get too many.",
			Evidence: fmt.Sprintf("the weights add up to more than the %d slots of the sh scheduler", slots),
			Advice:   `Lower the weights in the policy, or set scheduler = "mh".`,
		})
	}
}

func (e *ruleContext) serverAddresses() {
	texts := hostcheck.ServerHints(e.service.Service, e.service.Servers)
	for _, d := range e.service.Servers {
		if missing, isMissing := e.sockets.FindMissing(e.service.ServiceKey, d); isMissing {
			texts = append(texts, missing.Hint())
		}
	}
	for _, text := range texts {
		e.report(Finding{Name: ServerAddress, Severity: Hint, Effect: "Clients may not reach the application.", Evidence: text})
	}
}
