package problem

import (
	"slices"
	"time"
)

// A Name identifies a kind of problem. Operators select problems by name, so names never change.
type Name string

// These problems concern a real server.
const (
	ServerDown          Name = "server-down"
	ServerFlapping      Name = "server-flapping"
	ServerSuspect       Name = "server-suspect"
	ServerDegraded      Name = "server-degraded"
	ServerDoubted       Name = "server-doubted"
	ServerFull          Name = "server-full"
	ServerForced        Name = "server-forced"
	CertificateExpiring Name = "certificate-expiring"
	CheckBroken         Name = "check-broken"
	RollStopped         Name = "roll-stopped"
	ServerLeftOut       Name = "server-left-out"
	RemedyGaveUp        Name = "remedy-gave-up"
	WindowRefused       Name = "window-refused"
)

// These problems concern a virtual server.
const (
	ServiceAffected    Name = "service-affected"
	RoleMissing        Name = "role-missing"
	SplitBrain         Name = "split-brain"
	KernelRejected     Name = "kernel-rejected"
	ServiceForeign     Name = "service-foreign"
	ServiceContested   Name = "service-contested"
	DecisionFailed     Name = "decision-failed"
	DecisionProblem    Name = "decision-problem"
	RemovalsDelayed    Name = "removals-delayed"
	FailureUnconfirmed Name = "failure-unconfirmed"
	SourceFailed       Name = "source-failed"
	ServerIgnored      Name = "server-ignored"
	SorryPageFailed    Name = "sorry-page-failed"
	PinFailed          Name = "pin-failed"
)

// These problems concern a policy.
const (
	Isolated         Name = "isolated"
	ChecksLate       Name = "checks-late"
	ObserveLate      Name = "observe-late"
	FunctionFailed   Name = "function-failed"
	JobFailed        Name = "job-failed"
	NotifierFailed   Name = "notifier-failed"
	DataStale        Name = "data-stale"
	PolicyRestarted  Name = "policy-restarted"
	PolicyOverloaded Name = "policy-overloaded"
	ListFull         Name = "list-full"
	AlertFiring      Name = "alert-firing"
)

// These problems concern a virtual IP or a cluster of directors.
const (
	VIPUnfit           Name = "vip-unfit"
	TrackFailed        Name = "track-failed"
	VIPFault           Name = "vip-fault"
	OutageUnconfirmed  Name = "outage-unconfirmed"
	VIPUnconfirmed     Name = "vip-unconfirmed"
	NoMaster           Name = "vrrp-no-master"
	VIPUnserved        Name = "vip-unserved"
	MasterNotRepeated  Name = "master-not-repeated"
	PeerGone           Name = "vrrp-peer-gone"
	ClusterUnreachable Name = "cluster-unreachable"
	ClusterDisagrees   Name = "cluster-disagrees"
	PeerUnreachable    Name = "peer-unreachable"
	PeerDiffers        Name = "peer-differs"
	DirectorGone       Name = "director-gone"
	DirectorStopped    Name = "director-stopped"
	CutOff             Name = "cut-off"
)

// These problems concern the daemon itself.
const (
	PolicyRejected      Name = "policy-rejected"
	PolicyUnsaved       Name = "policy-unsaved"
	NoPolicy            Name = "no-policy"
	DaemonCrashed       Name = "daemon-crashed"
	StateUnwritable     Name = "state-unwritable"
	StateLost           Name = "state-lost"
	CommandUnsaved      Name = "command-unsaved"
	TLSFilesInvalid     Name = "tls-files-invalid"
	KeyExpiring         Name = "key-expiring"
	DashboardFailed     Name = "dashboard-failed"
	DiagnosisFailed     Name = "diagnosis-failed"
	ListenerFailed      Name = "listener-failed"
	PrerequisiteMissing Name = "prerequisite-missing"
)

// A Kind says how all problems with one name are treated.
type Kind struct {
	Name Name

	// Meaning says in a sentence when the problem exists. The list in docs/reference/problems.md is generated from it.
	Meaning string

	// Severity, Effect and Advice are copied into each new [Problem] of this kind.
	Severity       Severity
	Effect, Advice string

	// After is how long a problem must last before it is reported to the event history, to notifiers and to policies.
	// It is zero if the source of the problem already ignores brief faults, as a check does by waiting for several
	// failures. The end of such a problem is reported immediately too.
	After time.Duration

	// Shared is true if all directors of a cluster agree on the problem, so that only one of them needs to report it.
	// Whether such a problem exists is known immediately after a restart.
	Shared bool

	// Joint is true if the problem concerns the site or its shared work, although only some directors may see it. Directors
	// that share report it as one, and none takes its own view for the whole. A kind that is neither Shared nor Joint
	// needs a repair on each director that has it, so each reports it for itself.
	Joint bool

	// FollowsIsolation is true if the director's [model.Isolation] can cause the problem, and therefore silences it.
	FollowsIsolation bool

	// HasOwnEvents is true if the event history already records the beginning and the end of the problem as other
	// events, such as "down" and "up".
	HasOwnEvents bool

	// IsFinding is true if the problem comes from the network diagnosis that "luavs doctor" also runs. The diagnosis
	// supplies the effect and the advice.
	IsFinding bool
}

// debounce is the usual value of [Kind.After]. A fault that clears sooner is not worth a report.
const debounce = 5 * time.Second

// problemKinds has a row for each of the names above.
var problemKinds = slices.Concat(serviceProblemKinds, directorProblemKinds)

// serviceProblemKinds are the kinds that concern a virtual server or one of its real servers.
var serviceProblemKinds = []Kind{
	{
		Name: ServerDown, Severity: Warning, Shared: true, FollowsIsolation: true, HasOwnEvents: true,
		Meaning: "A server has failed, is at its connection limit, or has lost its primary.",
		Effect:  "down",
		Advice:  "Run luavs why with the server's name to see its recent check results.",
	},
	{
		Name: ServerFlapping, Severity: Warning, Shared: true, FollowsIsolation: true,
		Meaning: "A server went down five times, each within 5 minutes of the last.",
		Effect:  "flapping",
		Advice:  "luavs events shows each failure. Set hold_down to keep a flapping server out for longer.",
	},
	{
		Name: ServerSuspect, Severity: Warning, After: time.Minute, Joint: true, FollowsIsolation: true,
		Meaning: "Passive health checks have given a server weight 0 for a minute.",
		Effect:  "suspect",
		Advice:  "If this persists, make its health checks test the port and path that clients use.",
	},
	{
		Name: ServerDegraded, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A check finds a server impaired.",
		Effect:  "degraded",
		Advice:  "Run luavs why with the server's name to see which check reports this.",
	},
	{
		Name: ServerDoubted, Severity: Warning, After: debounce, Joint: true, FollowsIsolation: true,
		Meaning: "A server stays in use although its registry doubts it.",
		Effect:  "not confirmed by its registry",
		Advice:  "Repair the registry, or its agent on the server. Until then, your own checks decide.",
	},
	{
		Name: ServerFull, Severity: Critical, Shared: true, FollowsIsolation: true,
		Meaning: "A server has too many connections, and no other can take its new clients.",
		Effect:  "has too many connections",
		Advice:  "It keeps its clients, but refuses new ones. Close idle connections, or raise its limit.",
	},
	{
		Name: ServerForced, Severity: Warning, Shared: true,
		Meaning: "An operator has forced a server up.",
		Effect:  "not protected by its checks",
		Advice:  "It can get clients even if it is broken. To end the force early, run luavs resume with the server's name.",
	},
	{
		Name: CertificateExpiring, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A certificate of a server or of LuaVS expires soon.",
		Effect:  "needs a new certificate",
		Advice:  "Renew the certificate before it expires.",
	},
	{
		Name: CheckBroken, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A check cannot run. The server keeps its state, but gets no clients after a reboot.",
		Effect:  "cannot be checked",
		Advice:  "Fix the check, or the file or program that it uses. Until then, the server keeps its state.",
	},
	{
		Name: RollStopped, Severity: Warning, After: debounce, Shared: true,
		Meaning: "A stopped rolling deploy has left a server out.",
		Effect:  "out of rotation",
		Advice:  "Fix the release and roll again, or end the drain with luavs resume.",
	},
	{
		Name: ServerLeftOut, Severity: Warning, After: debounce, Joint: true,
		Meaning: "Unfinished work has left a server out or a site closed.",
		Effect:  "left out of rotation",
		Advice:  "Check the server, and then run luavs resume. To keep it out without this warning, run luavs jobs --dismiss.",
	},
	{
		Name: RemedyGaveUp, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A remedy has used up its attempts.",
		Effect:  "not repaired",
		Advice:  "The server needs manual repair. luavs events shows what the remedy has tried.",
	},
	{
		Name: WindowRefused, Severity: Warning, After: debounce, Joint: true,
		Meaning: "`keep` forbids the maintenance of a window.",
		Effect:  "keeps its clients during its window",
		Advice:  "Repair the other servers, or lower keep. The maintenance begins as soon as keep allows it.",
	},
	{
		Name: ServiceAffected, Severity: Critical, Shared: true, FollowsIsolation: true,
		Meaning: "A virtual server fails its clients, uses its sorry server, or has lost its quorum.",
		Effect:  "does not serve its clients",
		Advice:  "Run luavs why with the virtual server's name to see what keeps its servers out.",
	},
	{
		Name: RoleMissing, Severity: Warning, After: debounce, Shared: true, FollowsIsolation: true,
		Meaning: "All healthy servers of a monitor are standbys.",
		Effect:  "has no server with the role that its checks require",
		Advice:  "Promote a standby.",
	},
	{
		// A crashed Redis master returns as a master, and Sentinel needs about 12 seconds to demote it.
		Name: SplitBrain, Severity: Critical, After: 15 * time.Second, Joint: true,
		Meaning: "Several servers claim to be the primary.",
		Effect:  "has several primaries",
		Advice:  "Stop or demote those with stale data. Until then, put them in maintenance.",
	},
	{
		Name: KernelRejected, Severity: Warning, After: debounce,
		Meaning: "The kernel rejects a change, or its table cannot be read.",
		Effect:  "differs in the kernel",
		Advice:  "LuaVS keeps retrying. Run luavs doctor to check for missing kernel modules.",
	},
	{
		Name: ServiceForeign, Severity: Warning, After: debounce,
		Meaning: "Another program created a service that the policy refuses to adopt.",
		Effect:  "belongs to another program",
		Advice:  "Remove it from either the policy or the other program.",
	},
	{
		Name: ServiceContested, Severity: Warning, After: debounce,
		Meaning: "Another program keeps changing a service.",
		Effect:  "keeps being changed",
		Advice:  "Stop the other program that manages IPVS, or exclude this virtual server from it.",
	},
	{
		Name: DecisionFailed, Severity: Warning, After: debounce, Joint: true,
		Meaning: "The policy function fails.",
		Effect:  "has a failing policy function",
		Advice:  "Fix the function. Until then, its last good decision applies.",
	},
	{
		Name: DecisionProblem, Severity: Warning, After: debounce, Joint: true,
		Meaning: "The policy function returns a problem.",
		Effect:  "has a problem",
		Advice:  "This clears when its policy function no longer reports it.",
	},
	{
		Name: RemovalsDelayed, Severity: Warning, After: debounce, Joint: true,
		Meaning: "`max_change` keeps servers in rotation that should leave.",
		Effect:  "keeps servers that are due for removal",
		Advice: "Look for a common cause, such as a broken check or source. " +
			"If the removals are intended, raise max_change.",
	},
	{
		Name: FailureUnconfirmed, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A check has failed, and its next run is over two minutes away.",
		Effect:  "may have a failed server",
		Advice:  "Check the server now, or set fastinter to recheck it sooner.",
	},
	{
		Name: SourceFailed, Severity: Warning, After: debounce, Joint: true, FollowsIsolation: true,
		Meaning: "A source fails or lists invalid entries.",
		Effect:  "may have an outdated server list",
		Advice:  "Fix the source or its entries. Until then, its usable entries or its last good list apply.",
	},
	{
		Name: ServerIgnored, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A server that was added at runtime no longer matches its virtual server.",
		Effect:  "ignores an added server",
		Advice:  "Add the server again with settings that match the virtual server, or remove it.",
	},
	{
		Name: SorryPageFailed, Severity: Warning, After: debounce,
		Meaning: "The port of a sorry page cannot be opened.",
		Effect:  "cannot serve its sorry page",
		Advice:  "Stop the program that uses its port.",
	},
	{
		Name: PinFailed, Severity: Warning, After: debounce,
		Meaning: "A VRRP backup that is also a real server cannot serve all connections locally.",
		Effect:  "does not follow the VRRP state",
		Advice:  "Install the kernel module ip_vs_fo.",
	},
}

// directorProblemKinds are the kinds that concern a policy, a virtual IP, the cluster or the daemon.
var directorProblemKinds = []Kind{
	{
		Name: Isolated, Severity: Critical, HasOwnEvents: true,
		Meaning: "No server responds to this director.",
		Effect:  "gets no response from any server",
		Advice:  "Check the links and routes of the director.",
	},
	{
		Name: ChecksLate, Severity: Warning, After: debounce,
		Meaning: "Checks start more than a second late.",
		Effect:  "checks too slowly",
		Advice:  "Raise at_once in probes, or use longer intervals.",
	},
	{
		Name: PolicyOverloaded, Severity: Warning, After: debounce,
		Meaning: "A policy needs more than one CPU core.",
		Effect:  "is overloaded",
		Advice: "Run checks and jobs less often, move heavy jobs or some checks to another policy file, " +
			"or use a built-in check such as check.http or check.tcp.",
	},
	{
		Name: ObserveLate, Severity: Warning, After: debounce,
		Meaning: "`observe` counts connections too rarely.",
		Effect:  "notices failed servers late",
		Advice:  "Give the director more CPU time, or use observe on fewer busy virtual servers.",
	},
	{
		Name: FunctionFailed, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A handler, task, remedy or background program has failed.",
		Effect:  "has a failing function",
		Advice:  "Fix the cause of the error. The problem clears when the function next succeeds, or with luavs jobs --dismiss.",
	},
	{
		Name: JobFailed, Severity: Warning, After: debounce, Joint: true,
		Meaning: "A job's last run failed, was lost or was interrupted, or an old run delays its edit.",
		Effect:  "has a failed job",
		Advice:  "Retry it with luavs jobs --run, or wait for its next run.",
	},
	{
		Name: NotifierFailed, Severity: Warning, After: debounce,
		Meaning: "A notifier has failed to deliver.",
		Effect:  "has a failing notifier",
		Advice:  "Check the receiver and its address, then verify with luavs notify --test.",
	},
	{
		Name: DataStale, Severity: Warning, After: debounce, Joint: true, FollowsIsolation: true,
		Meaning: "`data.follow` cannot fetch or fully apply its document.",
		Effect:  "may have outdated data",
		Advice:  "Check the URL or watch function of data.follow.",
	},
	{
		Name: PolicyRestarted, Severity: Warning, After: debounce,
		Meaning: "A policy has exceeded its memory limit.",
		Effect:  "was restarted",
		Advice:  "Keep less in the largest variables, or raise memory in limits. A reload clears this problem.",
	},
	{
		Name: ListFull, Severity: Warning, After: debounce,
		Meaning: "A Lua list is too long, and returns wrong values.",
		Effect:  "has a list that is too long",
		Advice:  "Its length and its last entry are now wrong. Make the policy remove old entries.",
	},
	{
		Name: AlertFiring, Severity: Warning, Shared: true,
		Meaning: "The condition of an `alert` holds.",
		Effect:  "is firing",
		Advice:  "The policy declares this alert. It is resolved when its function returns false.",
	},
	{
		Name: VIPUnfit, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "The director is ineligible for a VIP, or nobody took over after a yield.",
		Effect:  "cannot rely on this director",
		Advice: "Check that another director holds the VIPs. " +
			"After a yield, run luavs resume with the name of the vrrp.",
	},
	{
		Name: TrackFailed, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "A tracked check is down.",
		Effect:  "has a failed check",
		Advice:  "Check the process, interface or file that the director tracks.",
	},
	{
		Name: VIPFault, Severity: Warning, After: debounce,
		Meaning: "VRRP does not work, the directors' settings differ, or another host has the VIP.",
		Effect:  "has a fault",
		Advice:  "Check the network, and compare the policies of the directors.",
	},
	{
		Name: VIPUnconfirmed, Severity: Warning, After: debounce,
		Meaning: "Probably no host has the VIP.",
		Effect:  "may lack a VIP",
		Advice:  "Run luavs doctor for the fix. If this is intended, silence vip-missing in the virtual server.",
	},
	{
		Name: NoMaster, Severity: Critical, After: debounce, FollowsIsolation: true,
		Meaning: "This director cannot take the VIPs, and finds no other that holds them.",
		Effect:  "has no master",
		Advice:  "Repair the cause on any one director, which then takes the VIPs.",
	},
	{
		Name: VIPUnserved, Severity: Critical, After: debounce, FollowsIsolation: true,
		Meaning: "The holder of a floating IP has a tracked check that is down, or is stopped.",
		Effect:  "has no healthy director",
		Advice:  "Repair the tracked service here, or on another director that is running and has not yielded.",
	},
	{
		Name: MasterNotRepeated, Severity: Warning, After: debounce,
		Meaning: "LuaVS delays or refuses to run the `master` handlers again.",
		Effect:  "has not run its master handlers again",
		Advice: "If a master handler restarts a service, make it only start the service. " +
			"To run the handlers now, use luavs resume with the name of the vrrp. If a peer is missing, that retires the peer, so run it twice.",
	},
	{
		Name: PeerGone, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "Another director has fallen silent. A lost keepalived backup is not detected.",
		Effect:  "has no other director",
		Advice: "Start or reconnect the other director. " +
			"If it is gone for good, run luavs resume with the name of the vrrp.",
	},
	{
		Name: ClusterUnreachable, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "The director cannot join its cluster, and decides alone.",
		Effect:  "is disconnected from its cluster",
		Advice:  "Check that etcd is healthy and reachable from this director.",
	},
	{
		Name: ClusterDisagrees, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "A director abstains, is outvoted, or has other settings for the vote.",
		Effect:  "sees a director that disagrees",
		Advice:  "Compare the policies and the networks of the directors.",
	},
	{
		Name: PeerUnreachable, Severity: Warning, After: debounce, FollowsIsolation: true,
		Meaning: "A peer has crashed, is cut off or has another secret.",
		Effect:  "does not share commands with a peer",
		Advice: "Check that both directors are running, have the same peers and secret, " +
			"and can reach each other's port.",
	},
	{
		Name: PeerDiffers, Severity: Warning, After: debounce, Joint: true, FollowsIsolation: true,
		Meaning: "For 15 minutes, a peer would not have served a virtual server.",
		Effect:  "has a peer that would not serve all clients",
		Advice: "Run luavs status on the peer, and compare the policies. " +
			"If the difference is intended, silence peer-differs in the virtual server.",
	},
	{
		Name: DirectorGone, Severity: Warning, After: time.Minute, Shared: true, FollowsIsolation: true,
		Meaning: "Another director has crashed or is cut off from etcd.",
		Effect:  "has lost contact with another director",
		Advice:  "Start or reconnect that director. If it is gone for good, run luavs resume with its name.",
	},
	{
		Name: DirectorStopped, Severity: Warning, After: debounce, Shared: true, FollowsIsolation: true,
		Meaning: "Another director stopped cleanly over 15 minutes ago.",
		Effect:  "is missing another director",
		Advice:  "Start that director. If it is gone for good, run luavs resume with its name.",
	},
	{
		Name: CutOff, Severity: Critical, After: debounce, FollowsIsolation: true,
		Meaning: "Most servers respond to other directors, but not to this one.",
		Effect:  "gets no response from most servers",
		Advice:  "Check the links and routes of the director.",
	},
	{
		Name: PolicyRejected, Severity: Warning, After: debounce,
		Meaning: "A policy file has an error, and is not applied.",
		Effect:  "has not applied a policy file",
		Advice:  "Fix the file, and verify it with luavs check.",
	},
	{
		Name: PolicyUnsaved, Severity: Warning, After: debounce,
		Meaning: "A policy is too large to be saved as the last good version.",
		Effect:  "has no saved version of a policy",
		Advice:  "Split the policy, or load less data.",
	},
	{
		Name: NoPolicy, Severity: Warning, After: debounce,
		Meaning: "No policy is active, so there is no notifier either.",
		Effect:  "has no active policy",
		Advice:  "Add a policy file.",
	},
	{
		Name: DaemonCrashed, Severity: Warning, After: debounce,
		Meaning: "LuaVS has crashed within the last hour.",
		Effect:  "has crashed",
		Advice:  "Report this bug, and attach the trace. The warning ends an hour after the last crash.",
	},
	{
		Name: StateUnwritable, Severity: Warning, After: debounce,
		Meaning: "The state file cannot be opened or written.",
		Effect:  "cannot save its state",
		Advice:  "Check the free space and permissions of the --state directory before you restart LuaVS.",
	},
	{
		Name: StateLost, Severity: Warning, After: debounce,
		Meaning: "Saved state was lost, and you have not acknowledged that.",
		Effect:  "has lost saved state",
		Advice:  "Repeat the drains and other commands that were lost.",
	},
	{
		Name: CommandUnsaved, Severity: Warning, After: debounce,
		Meaning: "A command could not be saved, so a restart would undo it.",
		Effect:  "has an unsaved command",
		Advice:  "Check the disk of the --state directory. If LuaVS restarts before it is saved, repeat the command.",
	},
	{
		Name: TLSFilesInvalid, Severity: Warning, After: debounce,
		Meaning: "Changed certificate, key or CA files cannot be used.",
		Effect:  "cannot use changed TLS files",
		Advice:  "Fix the files before the previous certificate expires or LuaVS restarts.",
	},
	{
		Name: KeyExpiring, Severity: Warning, After: debounce,
		Meaning: "A key of the API or the dashboard expires soon.",
		Effect:  "needs a new key",
		Advice:  "Create a new key of the same name, or revoke this one.",
	},
	{
		Name: DashboardFailed, Severity: Warning, After: debounce,
		Meaning: "The dashboard's port cannot be opened.",
		Effect:  "has no dashboard",
		Advice:  "Free the port or choose another. LuaVS keeps retrying.",
	},
	{
		Name: OutageUnconfirmed, Severity: Warning, After: debounce,
		Meaning: "Most clients cannot connect, but they may be banned or forged.",
		Effect:  "may be failing its clients",
		Advice:  "If these clients are neither banned nor forged, run luavs doctor --client with the address of one.",
	},
	{
		Name: DiagnosisFailed, Severity: Warning, After: debounce,
		Meaning: "LuaVS cannot read the connection table or the host's addresses.",
		Effect:  "cannot diagnose its traffic",
		Advice:  "LuaVS keeps retrying. Until then, run luavs doctor to examine the traffic.",
	},
	{
		Name: ListenerFailed, Severity: Warning, After: debounce,
		Meaning: "A socket or port of the daemon cannot be opened.",
		Effect:  "cannot serve a port or socket",
		Advice:  "Fix the cause, or choose another address. LuaVS keeps retrying.",
	},
	{
		Name: PrerequisiteMissing, Severity: Warning, After: debounce,
		Meaning: "A credential file, directory, user or group cannot be used.",
		Effect:  "lacks a file, directory, user or group",
		Advice:  "Restore it or its permissions. What depends on it fails now, or will after the next restart.",
	},
}

// findingNames are the names of the problems that the network diagnosis can find. Package doctor has their
// meanings.
var findingNames = []Name{
	"accept-local", "backup-only", "client-in-server-subnet", "client-on-director", "clients-stuck", "conntrack-full",
	"directors-loop", "drop-packet", "firewall-dnat", "firewall-drops", "forwarding-off", "handshakes-incomplete",
	"interface-down", "ipv6-disabled", "mark-loops", "mark-not-local", "mark-not-set", "module-missing", "mtu",
	"nat-return-path", "neighbour-silent", "neighbour-table-full", "neighbour-wrong", "no-route-to-client",
	"no-route-to-server", "no-server", "not-examined", "rp-filter", "send-redirects", "server-address",
	"server-answers-arp", "server-gateway", "server-ignores-vip", "server-not-on-link", "server-refuses",
	"server-silent", "service-missing", "sh-weights", "snat-without-conntrack", "sysctl-not-persistent",
	"vip-conflict", "vip-dad-failed", "vip-missing", "vip-unanswered",
	"dnat-without-conntrack", "firewall-drops-fin", "ftp-data", "one-packet-nat", "sloppy-tcp-off", "snat-under-dr",
	"firewall-drops-share", "firewall-drops-sync", "firewall-drops-vrrp", "sloppy-sctp-off", "conn-tab-bits",
	"sync-refresh-off",
}

// Kinds returns all kinds of problems except findings.
func Kinds() []Kind { return slices.Clone(problemKinds) }

// FindingNames returns the names of the findings, sorted.
func FindingNames() []Name { return slices.Sorted(slices.Values(findingNames)) }

// Kind returns how problems with this name are treated. Any name that is not in the table counts as a finding.
func (n Name) Kind() Kind {
	for i := range problemKinds {
		if problemKinds[i].Name == n {
			return problemKinds[i]
		}
	}
	return Kind{Name: n, Severity: Critical, IsFinding: true}
}
