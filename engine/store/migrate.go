package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/internal/secret"
	"luavs/ipvs"
)

// The names and verbs in this file are those of old files, and so stay as they are when the program renames its own.

// migrate gives today's form to the entries of earlier releases. After a rollback a file has entries of both, so each
// step recognises its own, and can run again. An entry that cannot be parsed stays for its loader to report.
func (c content) migrate() {
	repairs := c.takeRepairs()
	for e := range c {
		switch e.bucket {
		case bucketServices:
			c.migrateService(e, repairs)
		case bucketVersions:
			c.sealVersion(e)
		case bucketRecords:
			c.listPeer(e)
		}
	}
}

// sealVersion encrypts the last good version of a policy, which the first releases saved in clear text.
func (c content) sealVersion(e entry) {
	var saved struct {
		Version
		sealedVersion
	}
	err := json.Unmarshal(c[e], &saved)
	if err == nil && saved.Sealed == nil {
		c[e], _ = json.Marshal(seal(c[e])) // It cannot fail for a byte slice.
	}
}

// listPeer makes a list of the single other director that 0.4.0 saved for a vrrp.
func (c content) listPeer(e entry) {
	isPeer := strings.HasPrefix(e.key, "peer"+keySeparator)
	if isPeer && bytes.HasPrefix(c[e], []byte(`"`)) {
		c[e] = fmt.Appendf(nil, "[%s]", c[e])
	}
}

func (c content) migrateService(e entry, repairs []repair) {
	var service model.SavedService
	if err := json.Unmarshal(c[e], &service); err != nil {
		return
	}
	lacksCommands := service.Commands == nil
	if lacksCommands {
		migrateAdminStates(&service, c[e])
		service.Commands = commandsOf(&service)
	}
	hadRepairs := markRepairs(e.key, service.Commands, repairs)
	hadSecrets := redactSecrets(&service)
	if lacksCommands || hadRepairs || hadSecrets {
		c.apply(map[entry]any{e: &service})
	}
}

// redactSecrets redacts the passwords and tokens that 0.1.0 saved in the identities of checks and the URLs of server
// sources. It reports whether anything changed.
func redactSecrets(service *model.SavedService) (changed bool) {
	redact := func(text *string, redacted string) {
		if *text != redacted {
			*text = redacted
			changed = true
		}
	}
	for _, server := range service.Servers {
		for i := range server.Checks {
			id := &server.Checks[i].ID
			redact(id, secret.Identity(*id))
		}
	}
	for i := range service.Added {
		origin := &service.Added[i].Origin
		redact(origin, secret.Source(*origin))
	}
	return changed
}

// An oldAdminState is an admin state of a release before 0.6.0. Those before 0.3.0 saved no owner.
type oldAdminState struct {
	model.AdminState

	// Failing marks the drain that 0.4.0 gave a server for a failed check of its registry. The saved list of servers has
	// the same information.
	Failing bool `json:"failing"`
}

// migrateAdminStates gives each admin state an owner, and drops those that only stand for a failed check. The service
// was parsed from text.
func migrateAdminStates(service *model.SavedService, text []byte) {
	var old struct {
		Servers []struct {
			First  oldAdminState   `json:"mark"`
			Others []oldAdminState `json:"other_marks"`
		} `json:"servers"`
	}
	if err := json.Unmarshal(text, &old); err != nil {
		return
	}
	for i, saved := range old.Servers {
		server := &service.Servers[i]
		server.AdminState, server.OtherAdminStates = nil, nil
		for _, m := range append([]oldAdminState{saved.First}, saved.Others...) {
			if m.Kind == "" || m.Failing {
				continue
			}
			m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
			if server.AdminState == nil {
				server.AdminState = &m.AdminState
			} else {
				server.OtherAdminStates = append(server.OtherAdminStates, m.AdminState)
			}
		}
	}
}

// commandsOf derives the commands from the state of the servers, which is all that releases before 0.6.0 saved. They also
// drop the commands that a later release has saved, so what has changed during a rollback is not undone.
func commandsOf(service *model.SavedService) *model.SavedOverrides {
	commands := &model.SavedOverrides{}
	add := func(r model.OverrideRecord) {
		if !r.Owner.IsDerived() {
			r.Stamp = int64(len(commands.Records) + 1)
			commands.Records = append(commands.Records, &r)
		}
	}

	for _, a := range service.Added {
		if a.Origin == model.OriginAdded {
			add(model.OverrideRecord{Server: a.Addr, Override: model.Override{
				Do: "add", Name: a.Name, Weight: a.Weight, AtOnce: a.AtOnce, Tags: a.Tags,
				State: a.AdminState, Failing: a.Failing, Doubt: a.Doubt, LastResort: a.LastResort,
			}})
		}
	}
	// Admin states are saved with the newest first.
	for _, a := range slices.Backward(service.Absent) {
		r := commandOf(a.Addr, a.AdminState)
		r.Absence = model.Absence{Name: a.Name, Since: a.Since, Out: a.AdminState.Out}
		add(r)
	}
	for _, server := range service.Servers {
		for _, m := range slices.Backward(server.OtherAdminStates) {
			add(commandOf(server.Addr, m))
		}
		if server.AdminState != nil {
			add(commandOf(server.Addr, *server.AdminState))
		}
		if server.Weight != server.Declared {
			weight := model.Override{Do: "weight", Weight: server.Weight, Declared: server.Declared}
			add(model.OverrideRecord{Server: server.Addr, Override: weight})
		}
	}
	return commands
}

// commandOf returns the command for an admin state, with the fields that releases before 0.6.0 saved.
func commandOf(server netip.AddrPort, m model.AdminState) model.OverrideRecord {
	timeUntil := func(end time.Time) time.Duration {
		if end.IsZero() {
			return 0
		}
		// Zero would mean never.
		return cmp.Or(end.Sub(m.Since), -time.Nanosecond)
	}
	return model.OverrideRecord{Server: server, Since: m.Since, Override: model.Override{
		Do: model.OverrideVerb(m.Kind), Owner: cmp.Or(m.Owner, model.OwnerBy(m.By)), By: m.By, Why: m.Why,
		Grace: m.Grace, Deadline: timeUntil(m.Until), For: timeUntil(m.Expires),
	}}
}

// A repair is the value in which releases before 0.8.0 recorded an admin state of a running remedy.
type repair struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Owner   model.Owner
}

// takeRepairs removes all repairs from the values of the policies, and returns them.
func (c content) takeRepairs() (all []repair) {
	for e, text := range c {
		if e.bucket != bucketValues || !strings.Contains(e.key, keySeparator+"remedy/marks/") {
			continue
		}
		var saved struct {
			Repair repair `json:"value"`
		}
		if err := json.Unmarshal(text, &saved); err == nil && saved.Repair.Server.IsValid() {
			all = append(all, saved.Repair)
			delete(c, e)
		}
	}
	return all
}

// markRepairs attributes the commands of interrupted remedies to a [model.RunRepair], so that the engine releases their
// servers. It reports whether there were any.
func markRepairs(service string, commands *model.SavedOverrides, repairs []repair) (changed bool) {
	adminVerbs := []model.OverrideVerb{"drain", "maintenance"}
	for _, c := range commands.Records {
		if c == nil || !slices.Contains(adminVerbs, c.Do) {
			continue
		}
		isItsRepair := func(r repair) bool {
			return r.Service.String() == service && r.Server == c.Server && r.Owner == c.Owner
		}
		if slices.ContainsFunc(repairs, isItsRepair) {
			c.Run = model.RunRecord{Title: "remedy", Kind: model.RunRepair}
			changed = true
		}
	}
	return changed
}
