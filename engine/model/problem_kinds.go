package model

import (
	"slices"
	"time"
)

// A ProblemName identifies a kind of problem. Operators select problems by name, so names never change.
type ProblemName string

// The names of the problems that are not findings.
const (
	// Real servers
	ProblemServerDown          ProblemName = "server-down"
	ProblemServerFlapping      ProblemName = "server-flapping"
	ProblemServerSuspect       ProblemName = "server-suspect"
	ProblemServerDegraded      ProblemName = "server-degraded"
	ProblemCertificateExpiring ProblemName = "certificate-expiring"
	ProblemCheckBroken         ProblemName = "check-broken"
	ProblemRollStopped         ProblemName = "roll-stopped"
	ProblemRemedyGaveUp        ProblemName = "remedy-gave-up"

	// Virtual servers
	ProblemServiceAffected    ProblemName = "service-affected"
	ProblemRoleMissing        ProblemName = "role-missing"
	ProblemKernelRejected     ProblemName = "kernel-rejected"
	ProblemServiceForeign     ProblemName = "service-foreign"
	ProblemServiceContested   ProblemName = "service-contested"
	ProblemDecisionFailed     ProblemName = "decision-failed"
	ProblemDecisionProblem    ProblemName = "decision-problem"
	ProblemRemovalsDelayed    ProblemName = "removals-delayed"
	ProblemFailureUnconfirmed ProblemName = "failure-unconfirmed"
	ProblemSourceFailed       ProblemName = "source-failed"
	ProblemServerIgnored      ProblemName = "server-ignored"
	ProblemSorryPageFailed    ProblemName = "sorry-page-failed"
	ProblemPinFailed          ProblemName = "pin-failed"

	// Policies
	ProblemIsolated        ProblemName = "isolated"
	ProblemChecksLate      ProblemName = "checks-late"
	ProblemObserveLate     ProblemName = "observe-late"
	ProblemFunctionFailed  ProblemName = "function-failed"
	ProblemJobFailed       ProblemName = "job-failed"
	ProblemNotifierFailed  ProblemName = "notifier-failed"
	ProblemDataStale       ProblemName = "data-stale"
	ProblemPolicyRestarted ProblemName = "policy-restarted"

	// VIPs and clusters
	ProblemVIPUnfit           ProblemName = "vip-unfit"
	ProblemTrackFailed        ProblemName = "track-failed"
	ProblemVIPFault           ProblemName = "vip-fault"
	ProblemPeerGone           ProblemName = "vrrp-peer-gone"
	ProblemClusterUnreachable ProblemName = "cluster-unreachable"
	ProblemClusterDisagrees   ProblemName = "cluster-disagrees"
	ProblemPeerUnreachable    ProblemName = "peer-unreachable"
	ProblemDirectorGone       ProblemName = "director-gone"
	ProblemCutOff             ProblemName = "cut-off"

	// The daemon
	ProblemPolicyRejected  ProblemName = "policy-rejected"
	ProblemPolicyUnsaved   ProblemName = "policy-unsaved"
	ProblemNoPolicy        ProblemName = "no-policy"
	ProblemStateUnwritable ProblemName = "state-unwritable"
	ProblemStateLost       ProblemName = "state-lost"
	ProblemCommandUnsaved  ProblemName = "command-unsaved"
	ProblemTLSFilesInvalid ProblemName = "tls-files-invalid"
	ProblemKeyExpiring     ProblemName = "key-expiring"
	ProblemDashboardFailed ProblemName = "dashboard-failed"
	ProblemDiagnosisFailed ProblemName = "diagnosis-failed"
)

// A ProblemKind says how all problems of a name are treated.
type ProblemKind struct {
	Name           ProblemName
	Severity       Severity
	Effect, Advice string // see [Problem]

	// After is how long it must last before the history, notifiers and policies hear of it. It is zero if its
	// source already ignores blips, and then its end is reported immediately too.
	After time.Duration

	Shared           bool // all directors of a cluster agree on it, so one reports it; it is known right after a restart
	FollowsIsolation bool // the isolation of the director silences it
	HasOwnEvents     bool // the history has other entries for its beginning and its end
	IsFinding        bool // the diagnosis finds it, and supplies the effect and the advice
}

// blip is how long a problem may last without anybody being told.
const blip = 5 * time.Second

// problemKinds has a row for each name above, in the same groups. docs/reference/problems.md lists them.
var problemKinds = []ProblemKind{
	{
		Name: ProblemServerDown, Severity: Warning, Shared: true, FollowsIsolation: true, HasOwnEvents: true,
		Effect: "down", Advice: "Run luavs why with the server's name to see its recent check results.",
	},
	{
		Name: ProblemServerFlapping, Severity: Warning, Shared: true, FollowsIsolation: true,
		Effect: "flapping", Advice: "luavs events shows each failure. Set hold_down to keep a flapping server out for longer.",
	},
	{
		Name: ProblemServerSuspect, Severity: Warning, After: time.Minute, FollowsIsolation: true,
		Effect: "suspect", Advice: "If this persists, make its health checks test the port and path that clients use.",
	},
	{
		Name: ProblemServerDegraded, Severity: Warning, After: blip,
		Effect: "degraded", Advice: "Run luavs why with the server's name to see which check reports this.",
	},
	{
		Name: ProblemCertificateExpiring, Severity: Warning, After: blip,
		Effect: "needs a new certificate", Advice: "Renew the certificate before it expires.",
	},
	{
		Name: ProblemCheckBroken, Severity: Warning, After: blip,
		Effect: "cannot be checked", Advice: "Fix the check, or the file or program that it uses. Until then, the server keeps its state.",
	},
	{
		Name: ProblemRollStopped, Severity: Warning, After: blip, Shared: true,
		Effect: "out of rotation", Advice: "Fix the release and roll again, or end the drain with luavs resume.",
	},
	{
		Name: ProblemRemedyGaveUp, Severity: Warning, After: blip,
		Effect: "not repaired", Advice: "The server needs manual repair. luavs events shows what the remedy has tried.",
	},
	{
		Name: ProblemServiceAffected, Severity: Critical, Shared: true, FollowsIsolation: true,
		Effect: "does not serve its clients", Advice: "Run luavs why with the virtual server's name to see what keeps its servers out.",
	},
	{
		Name: ProblemRoleMissing, Severity: Warning, After: blip, Shared: true, FollowsIsolation: true,
		Effect: "has no server with the role that its checks require", Advice: "Promote a standby.",
	},
	{
		Name: ProblemKernelRejected, Severity: Warning, After: blip,
		Effect: "differs in the kernel", Advice: "LuaVS keeps retrying. Run luavs doctor to check for missing kernel modules.",
	},
	{
		Name: ProblemServiceForeign, Severity: Warning, After: blip,
		Effect: "belongs to another program", Advice: "Remove it from either the policy or the other program.",
	},
	{
		Name: ProblemServiceContested, Severity: Warning, After: blip,
		Effect: "keeps being changed", Advice: "Stop the other program that manages IPVS, or exclude this virtual server from it.",
	},
	{
		Name: ProblemDecisionFailed, Severity: Warning, After: blip,
		Effect: "has a failing policy function", Advice: "Fix the function. Until then, its last good decision applies.",
	},
	{
		Name: ProblemDecisionProblem, Severity: Warning, After: blip,
		Effect: "has a problem", Advice: "This clears when its policy function no longer reports it.",
	},
	{
		Name: ProblemRemovalsDelayed, Severity: Warning, After: blip,
		Effect: "keeps servers that are due for removal", Advice: "Look for a common cause, such as a broken check or source. If the removals are intended, raise max_change.",
	},
	{
		Name: ProblemFailureUnconfirmed, Severity: Warning, After: blip,
		Effect: "may have a failed server", Advice: "Check the server now, or set fastinter to recheck it sooner.",
	},
	{
		Name: ProblemSourceFailed, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "may have an outdated server list", Advice: "Fix the source or its entries. Until then, the last good list applies.",
	},
	{
		Name: ProblemServerIgnored, Severity: Warning, After: blip,
		Effect: "ignores an added server", Advice: "Add the server again with settings that match the virtual server, or remove it.",
	},
	{
		Name: ProblemSorryPageFailed, Severity: Warning, After: blip,
		Effect: "cannot serve its sorry page", Advice: "Stop the program that uses its port.",
	},
	{
		Name: ProblemPinFailed, Severity: Warning, After: blip,
		Effect: "does not follow the VRRP state", Advice: "Install the kernel module ip_vs_fo.",
	},
	{
		Name: ProblemIsolated, Severity: Critical, HasOwnEvents: true,
		Effect: "gets no response from any server", Advice: "Check the links and routes of the director.",
	},
	{
		Name: ProblemChecksLate, Severity: Warning, After: blip,
		Effect: "checks too slowly", Advice: "Raise at_once in probes, or use longer intervals.",
	},
	{
		Name: ProblemObserveLate, Severity: Warning, After: blip,
		Effect: "notices failed servers late", Advice: "Give the director more CPU time, or use observe on fewer busy virtual servers.",
	},
	{
		Name: ProblemFunctionFailed, Severity: Warning, After: blip,
		Effect: "has a failing function", Advice: "Fix the cause of the error. The problem clears when the function next succeeds.",
	},
	{
		Name: ProblemJobFailed, Severity: Warning, After: blip,
		Effect: "has a failed job", Advice: "Retry it with luavs jobs --run, or wait for its next run.",
	},
	{
		Name: ProblemNotifierFailed, Severity: Warning, After: blip,
		Effect: "has a failing notifier", Advice: "Check the receiver and its address, then verify with luavs notify --test.",
	},
	{
		Name: ProblemDataStale, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "may have outdated data", Advice: "Check the URL or watch function of data.follow.",
	},
	{
		Name: ProblemPolicyRestarted, Severity: Warning, After: blip,
		Effect: "was restarted", Advice: "Look for a memory leak in the policy. A reload clears this problem.",
	},
	{
		Name: ProblemVIPUnfit, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "cannot rely on this director", Advice: "Check that another director holds the VIPs. After a yield, run luavs resume with the name of the vrrp.",
	},
	{
		Name: ProblemTrackFailed, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "has a failed check", Advice: "Check the process, interface or file that the director tracks.",
	},
	{
		Name: ProblemVIPFault, Severity: Warning, After: blip,
		Effect: "has a fault", Advice: "Check the network, and compare the policies of the directors.",
	},
	{
		Name: ProblemPeerGone, Severity: Warning, After: time.Minute, FollowsIsolation: true,
		Effect: "has no other director", Advice: "Start or reconnect the other director. If it is gone for good, run luavs resume with the name of the vrrp.",
	},
	{
		Name: ProblemClusterUnreachable, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "is disconnected from its cluster", Advice: "Check that etcd is healthy and reachable from this director.",
	},
	{
		Name: ProblemClusterDisagrees, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "sees a director that disagrees", Advice: "Compare the policies and the networks of the directors.",
	},
	{
		Name: ProblemPeerUnreachable, Severity: Warning, After: blip, FollowsIsolation: true,
		Effect: "does not share commands with a peer", Advice: "Check that both directors are running, have the same peers and secret, and can reach each other's port.",
	},
	{
		Name: ProblemDirectorGone, Severity: Warning, After: time.Minute, Shared: true, FollowsIsolation: true,
		Effect: "has lost contact with another director", Advice: "Start or reconnect that director. If it is gone for good, run luavs resume with its name.",
	},
	{
		Name: ProblemCutOff, Severity: Critical, After: blip, FollowsIsolation: true,
		Effect: "gets no response from most servers", Advice: "Check the links and routes of the director.",
	},
	{
		Name: ProblemPolicyRejected, Severity: Warning, After: blip,
		Effect: "has not applied a policy file", Advice: "Fix the file, and verify it with luavs check.",
	},
	{
		Name: ProblemPolicyUnsaved, Severity: Warning, After: blip,
		Effect: "has no saved version of a policy", Advice: "Split the policy, or load less data.",
	},
	{
		Name: ProblemNoPolicy, Severity: Warning, After: blip,
		Effect: "has no active policy", Advice: "Add a policy file.",
	},
	{
		Name: ProblemStateUnwritable, Severity: Warning, After: blip,
		Effect: "cannot save its state", Advice: "Check the free space and permissions of the --state directory before you restart LuaVS.",
	},
	{
		Name: ProblemStateLost, Severity: Warning, After: blip,
		Effect: "has lost saved state", Advice: "Repeat the drains and other commands that were lost.",
	},
	{
		Name: ProblemCommandUnsaved, Severity: Warning, After: blip,
		Effect: "has an unsaved command", Advice: "Check the disk of the --state directory. If LuaVS restarts before it is saved, repeat the command.",
	},
	{
		Name: ProblemTLSFilesInvalid, Severity: Warning, After: blip,
		Effect: "cannot use changed TLS files", Advice: "Fix the files before the previous certificate expires or LuaVS restarts.",
	},
	{
		Name: ProblemKeyExpiring, Severity: Warning, After: blip,
		Effect: "needs a new key", Advice: "Create a new key of the same name, or revoke this one.",
	},
	{
		Name: ProblemDashboardFailed, Severity: Warning, After: blip,
		Effect: "has no dashboard", Advice: "Free the port or choose another, and restart LuaVS.",
	},
	{
		Name: ProblemDiagnosisFailed, Severity: Warning, After: blip,
		Effect: "cannot diagnose its traffic", Advice: "LuaVS keeps retrying. Until then, run luavs doctor to examine the traffic.",
	},
}

// findingNames are those of the diagnosis. docs/reference/findings.md lists them.
var findingNames = []ProblemName{
	"accept-local", "backup-only", "client-in-server-subnet", "client-on-director", "clients-stuck", "conntrack-full",
	"directors-loop", "drop-packet", "firewall-dnat", "firewall-drops", "forwarding-off", "handshakes-incomplete",
	"interface-down", "ipv6-disabled", "mark-loops", "mark-not-local", "mark-not-set", "module-missing", "mtu",
	"nat-return-path", "neighbour-silent", "neighbour-table-full", "neighbour-wrong", "no-route-to-client",
	"no-route-to-server", "no-server", "not-examined", "rp-filter", "send-redirects", "server-address",
	"server-answers-arp", "server-gateway", "server-ignores-vip", "server-not-on-link", "server-refuses",
	"server-silent", "service-missing", "sh-weights", "snat-without-conntrack", "sysctl-not-persistent",
	"vip-conflict", "vip-dad-failed", "vip-missing", "vip-unanswered",
	"dnat-without-conntrack", "firewall-drops-fin", "ftp-data", "one-packet-nat", "sloppy-tcp-off", "snat-under-dr",
	"firewall-drops-share", "firewall-drops-sync", "firewall-drops-vrrp",
}

// ProblemKinds returns the kinds that are not findings.
func ProblemKinds() []ProblemKind { return slices.Clone(problemKinds) }

// FindingNames returns the names of the findings, sorted.
func FindingNames() []ProblemName { return slices.Sorted(slices.Values(findingNames)) }

// Kind returns the row of a name. A name without one is taken for a finding.
func (n ProblemName) Kind() ProblemKind {
	for i := range problemKinds {
		if problemKinds[i].Name == n {
			return problemKinds[i]
		}
	}
	return ProblemKind{Name: n, Severity: Critical, IsFinding: true}
}
