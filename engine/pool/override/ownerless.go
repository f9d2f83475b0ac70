package override

import "luavs/engine/model"

// A shared record of admin states without an owner is never a current command. Version 0.2.0 has stored its only drain
// or maintenance of a server there. Releases up to 0.18.0 have stored a summary of the admin state in effect there,
// which is stale.

func (k Key) isOwnerless() bool { return k.Setting == AdminStates && k.Owner == "" }

// adoptOwnerless moves an admin state that 0.2.0 has stored to the key of its owner, unless that key is already in use.
func (u *update) adoptOwnerless(ownerless Key) {
	stored := u.others.read(ownerless)
	if stored.Summary || stored.state != live || u.servers.Find(ownerless.Server) == nil {
		return
	}

	k := KeyOf(stored.record)
	if u.others.read(k).state == unknown && !k.Owner.IsDerived() {
		if !isEquivalent(u.Get(k), stored.record) {
			stored.record.Stamp = u.lastStamp + 1
			u.receive(k, stored.record)
		}
		u.publishMissing(k)
	}

	// The admin state would otherwise return after a resume.
	u.others.write(ownerless, automatic, message{Override: model.Override{Do: doEnd}})
}
