package gossip

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
)

// An Offer is what a director would do for the clients of a virtual server if it were master. It derives only from
// addresses and states, and so from no secret.
type Offer struct {
	// VIP is the one of [Router.VIPs] that brings the clients. It is empty if no vrrp does, and IsLocal then says
	// whether the machine has the address by other means.
	VIP     string `json:"vip,omitempty"`
	IsLocal bool   `json:"local,omitempty"`

	Ability Ability `json:"ability"`

	// Obstacle names a setting of the director that seems to keep the clients from being served, as in
	// "net.ipv4.ip_forward is 0".
	Obstacle string `json:"obstacle,omitempty"`

	// Servers is a digest of the servers that the director's files list. In ServersOrSelf, all addresses of the
	// director itself count as the same, so that two directors agree if each lists its own.
	Servers       uint32 `json:"servers"`
	ServersOrSelf uint32 `json:"servers_or_self"`

	// IsExempt is true if directors may differ in this virtual server.
	IsExempt bool `json:"exempt,omitempty"`
}

// An Ability says whether a director could serve the clients of a virtual server.
type Ability string

// An OfferTable has the offers of a director by the keys of its virtual servers. It never changes. The zero table is
// one that is not known yet.
type OfferTable struct {
	Digest Digest
	Offers map[string]Offer
}

// offerDigestSize keeps states short, in bytes. Peers are authenticated, so only chance can cause a collision.
const offerDigestSize = 8

// NewOfferTable returns a table that keeps the map.
func NewOfferTable(offers map[string]Offer) OfferTable {
	// Encoding cannot fail for these types, and it sorts the keys.
	text, _ := json.Marshal(offers)
	sum := sha256.Sum256(text)
	return OfferTable{Digest: Digest(hex.EncodeToString(sum[:offerDigestSize])), Offers: offers}
}

// An OfferUpdate turns the table with the digest Base into the one with Digest. Without a Base, it has a whole table.
type OfferUpdate struct {
	Base    Digest           `json:"base,omitempty"`
	Digest  Digest           `json:"digest"`
	Changed map[string]Offer `json:"changed,omitempty"`
	Removed []string         `json:"removed,omitempty"`
}

// UpdateFrom returns what a director that has base lacks of t.
func (t OfferTable) UpdateFrom(base OfferTable) OfferUpdate {
	u := OfferUpdate{Base: base.Digest, Digest: t.Digest, Changed: map[string]Offer{}}
	for key, offer := range t.Offers {
		if before, existed := base.Offers[key]; !existed || before != offer {
			u.Changed[key] = offer
		}
	}
	for key := range base.Offers {
		if _, remains := t.Offers[key]; !remains {
			u.Removed = append(u.Removed, key)
		}
	}
	return u
}

// With returns the result of an update whose base is t.
func (t OfferTable) With(u OfferUpdate) OfferTable {
	offers := map[string]Offer{}
	maps.Copy(offers, t.Offers)
	maps.Copy(offers, u.Changed)
	for _, key := range u.Removed {
		delete(offers, key)
	}
	return OfferTable{Digest: u.Digest, Offers: offers}
}
