package cluster

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hpke"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
)

// A fingerprint is a hash of code or secrets, so whoever sees it can test guesses of a password. It never
// reaches etcd. Each director instead lists such a target under a number that depends on its own ballot key,
// and sends that key to the others, encrypted. They find the vote only if they have the same fingerprint.
//
// This protects against all who read etcd or its snapshots. Whoever can write to it can join as a director,
// but could also add a server and receive the checks themselves.

// A ballotKey is random, and lasts as long as its process. The zero key is an unknown one.
type ballotKey [32]byte

// number returns what stands for a target in the ballots of the director that has the key.
func (k ballotKey) number(t *Target) uint64 {
	if t.fingerprint == "" {
		return t.id
	}
	sum := sha256.Sum256(append(binary.BigEndian.AppendUint64(k[:], t.id), t.fingerprint...))
	return binary.BigEndian.Uint64(sum[:])
}

var (
	sealKEM  = hpke.DHKEM(ecdh.X25519())
	sealKDF  = hpke.HKDFSHA256()
	sealAEAD = hpke.AES256GCM()
	sealInfo = []byte("luavs ballot key")
)

// A keyring has the keys of this director. It never changes.
type keyring struct {
	ballot  ballotKey
	private hpke.PrivateKey
}

func newKeyring() keyring {
	private, err := sealKEM.GenerateKey()
	if err != nil {
		// The system's source of randomness never fails.
		panic(err)
	}
	k := keyring{private: private}
	rand.Read(k.ballot[:])
	return k
}

func (k keyring) public() []byte { return k.private.PublicKey().Bytes() }

// seal encrypts the ballot key for the director with a public key. It returns nil if that is invalid.
func (k keyring) seal(public []byte) []byte {
	recipient, err := sealKEM.NewPublicKey(public)
	if err != nil {
		return nil
	}
	sealed, _ := hpke.Seal(recipient, sealKDF, sealAEAD, sealInfo, k.ballot[:])
	return sealed
}

// open returns the ballot key of another director, or the zero key if it was not sealed for this process.
func (k keyring) open(sealed []byte) (key ballotKey) {
	text, _ := hpke.Open(k.private, sealKDF, sealAEAD, sealInfo, sealed)
	copy(key[:], text)
	return key
}

// exchangeKeys completes the new entry of a director. Sealing is random, so a result is kept for as long as
// it holds: directors would otherwise answer each other's writes for ever.
func (g *Group) exchangeKeys(name string, d *director) {
	if name == g.Name {
		d.ballotKey = g.keyring.ballot
		return
	}
	d.ballotKey = g.keyring.open(d.BallotKeys[g.Name])
	if old := g.directors[name]; bytes.Equal(old.PublicKey, d.PublicKey) {
		d.sealedKey = old.sealedKey
	} else {
		d.sealedKey = g.keyring.seal(d.PublicKey)
	}
}
