package secret

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
)

// Seal encrypts text, such as a policy with its passwords, so that only [Unseal] with the same key
// can read it.
func Seal(text []byte) []byte { return sealer().Seal(nil, nil, text, nil) }

// Unseal returns what was sealed. It is an error if the key is another one, or if the text was changed.
func Unseal(text []byte) ([]byte, error) { return sealer().Open(nil, nil, text, nil) }

// sealer returns a cipher that makes and carries its own random nonces. Its key differs from that of
// marks.
func sealer() cipher.AEAD {
	mac := hmac.New(sha256.New, current.Load()[:])
	mac.Write([]byte("seal"))
	block, err := aes.NewCipher(mac.Sum(nil))
	if err != nil {
		panic(err) // a key of 32 bytes is valid
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err)
	}
	return aead
}
