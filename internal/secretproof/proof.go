package secretproof

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// macSize is the number of bytes of an HMAC that a proof keeps.
const macSize = 16

// Keys are the current secret and the previous one. Either may be empty.
type Keys struct{ Secret, OldSecret string }

// Prove returns a proof that is valid only for a claim. It has an HMAC for each secret, separated by commas.
func (k Keys) Prove(claim ...string) string {
	var macs []string
	for _, secret := range []string{k.Secret, k.OldSecret} {
		if secret == "" {
			continue
		}
		mac := hmac.New(sha256.New, []byte(secret))
		for _, part := range claim {
			sum := sha256.Sum256([]byte(part)) // The fixed length keeps the parts apart.
			mac.Write(sum[:])
		}
		macs = append(macs, base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:macSize]))
	}
	return strings.Join(macs, ",")
}

// Verify reports whether a proof was made for a claim with one of the secrets.
func (k Keys) Verify(proof string, claim ...string) bool {
	for own := range strings.SplitSeq(k.Prove(claim...), ",") {
		for theirs := range strings.SplitSeq(proof, ",") {
			if own != "" && hmac.Equal([]byte(own), []byte(theirs)) {
				return true
			}
		}
	}
	return false
}
