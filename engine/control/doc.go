// Package control makes the kernel's IPVS table match the decisions of policies.
//
// # Who this package is for
//
// It implements the daemon, and is not designed as a library. Other programs should use [luavs/ipvs] for the IPVS
// table, [luavs/checks] for health checks, and the HTTP API to control a daemon; see docs/reference/go.md.
//
// To read the code, begin with these few names:
//
//   - [New], [Engine.Run] and [Engine.Load] run policies.
//   - [Engine.Status] reports their state, and [Engine.Command] takes an operator's command.
//   - [Previewer.Preview] calculates what "luavs plan" prints.
//
// # Overview
//
//	other goroutines ──▶ inbox ──▶ loop ◀── schedule.Queue: what is due
//	                                │
//	   monitor.Set ──▶ servers ─────┤ each cycle:
//	                                ▼
//	      read the kernel ▶ update servers ▶ apply admin states ▶ decide ▶ save ▶ reconcile ▶ send events
//
// Each policy has one loop. Its goroutine alone uses its own parts, which are plain structs without locks.
// A feature that can be separated is a package that owns its state, and sees the loop only through a small Env
// or interface. These are the main ones, by their paths below engine:
//
//	control/mirror      the kernel's table: what it holds of each service, when it is read, and how steps reach it
//	control/request     what operators send, and what they get back
//	control/operator    which servers an operator's command names, and what it sets on them
//	control/forecast    what such a command would do
//	control/readiness   what this director could serve as the master of a VIP
//	control/survey      when to look for problems, and which ones a status has
//	model               types that policies and the engine share, and the assessment of a server
//	pool/membership     which servers belong to a service
//	pool/roster         the servers of a service, and the phases in which they leave
//	pool/override       what operators and policies have set, here and on other directors
//	health/monitor      runs checks, counts results, detects isolation
//	health/server       state and weight of a server
//	health/passive      which servers are suspect, by their traffic and checks on demand
//	health/datapath     private services for checks, which all loops share
//	rotation            the rules between a decision and the kernel, in their order
//	rotation/drain      destinations that are being removed
//	rotation/localnode  the table of a backup director that is also a real server
//	jobs                runs a policy's jobs on their schedules
//	jobs/window         which windows are active, and whom they keep out
//	status              the JSON form of the state
//
// Package [luavs/ipvs/plan] compares desired with actual entries, and orders the steps between them.
//
// Within this package, the receiver of a method says what it may touch:
//
//   - A service changes its own rotation, drains and waits. Of its loop it sees only the serviceEnv.
//   - A part of the loop, such as overrides, kernelWriter, savedState or observing, does one job for all services.
//     Its fields name what it uses.
//   - The loop has the cycle, and the work that involves several parts or services.
//
// The files are grouped by name:
//
//	engine*       the loops of all policies, and which of them owns a service
//	loop*         one loop: its cycle, reloads, saved state, file watches, running work and group of directors
//	service*      one virtual server, what it may use of its loop, and how it comes and goes
//	server*       servers come, go and change their state
//	command*      what operators and the policy's code request
//	admin_state*  what a drain or a maintenance does to a server, whoever has set it
//	decide*       calls the policy function, runs the rules of rotation, and acts on their results
//	kernel*       acts on the readings of the IPVS table, and changes it
//	vrrp*         what VRRP and peers ask about the services, and the table of a backup director
//	status*       what others can read: views, events, problems and hints
//	preview*      "luavs plan"
//
// A service is a virtual server, a member is a destination in rotation, and an admin state is a drain or a maintenance.
// Code that changes a service reports that with changeQueue.add, and the next cycle does the rest. A failed check, for
// example, takes this way:
//
//	server_update.go     loop.Checked gives the server its new state, and reports the change
//	loop_cycle.go        loop.runCycle takes the steps that the change needs
//	decide.go            loop.requestDecision selects the servers, and loop.applyDecision applies the rules to them
//	decide_drain.go      service.setMembers makes them the members, and lets the others finish if they may
//	kernel_reconcile.go  loop.reconcile changes the table
//
// # Ownership
//
// Probes, policy functions and the policy's other code run in goroutines of their own, and
// send the loop messages. The loop waits for none of them, nor for a disk. Others read views:
// immutable copies, which the loop makes on request.
//
// [Engine] owns the loops, and records which loop is responsible for a service: never more
// than one. Check paths, the private services by which checks reach one server through the virtual
// address, belong to no policy: package datapath owns them.
//
// # The order of a cycle
//
// The kernel is read first, so that no decision uses old facts. Servers are added and removed before a decision, so
// that it knows all of them. The commands of other directors come next, so that a server that they have drained never
// enters the rotation. Events are sent last, so that a handler sees what has resulted from its event.
// Admin states are applied before a decision, so that they never wait for a policy function. State is saved before the
// kernel is changed, so that there is always saved state for the services that we own. A new service waits until that
// state is on disk; the others do not.
//
// Nothing interrupts a cycle or a reload: commands and requests for the status wait for its end.
//
// # How a service goes from one policy to another
//
// Its old loop hands it over: it changes nothing in the kernel, and puts what it knows into
// the state that all loops share. The new loop adopts what the kernel holds, with that state, so that no
// connection is lost. A service that no policy has declared by [Engine.Release] is removed. See
// service_remove.go.
//
// # What a caller may rely on
//
// A service that no policy declared is never touched, but for firewall marks of our own range
// ([datapath.FWMarkRange]). Until its first decision nothing of a service is removed, except
// servers that are down, drained or in maintenance. If all servers are replaced, the old ones stay in
// rotation until a new one is up. No server goes down because the process stalled, or because no
// server at all responds ([model.Isolation]). Drift is restored and reported. A rejected change is shown
// by [Engine.Status] and tried again after reading the service again; it never ends Run. While the
// kernel rejects a new server or a higher weight, the present servers stay in rotation, unless they
// are down or taken out. Run leaves the table in place and returns when everything it started has ended.
package control
