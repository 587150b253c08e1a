package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"

	"golang.org/x/crypto/bcrypt"
)

// hashPrefix precedes the hexadecimal digits of a SHA-256.
const hashPrefix = "sha256:"

// DefaultCost is the cost of the bcrypt hashes that HashPassword makes, about a quarter of a second.
const DefaultCost = 12

// maxPassword is the length of the longest password that bcrypt accepts, in bytes.
const maxPassword = 72

// HashPassword returns the hash of a password for the users file.
func HashPassword(password []byte, cost int) (string, error) {
	switch {
	case len(password) == 0:
		return "", errors.New("the password is empty")
	case len(password) > maxPassword:
		return "", errors.New("the password is longer than 72 bytes, the maximum for bcrypt")
	case cost < bcrypt.MinCost || cost > maxCost:
		return "", errors.New("the bcrypt cost must be from 4 to 14")
	}
	hash, err := bcrypt.GenerateFromPassword(password, cost)
	return string(hash), err
}

// NewToken returns a random token of 256 bits.
func NewToken() string {
	var b [32]byte
	_, _ = rand.Read(b[:]) // never fails
	return "lgs_" + base64.RawURLEncoding.EncodeToString(b[:])
}

// HashToken returns the hash of a token for the users file. It is unsuitable for passwords that people choose:
// SHA-256 is fast to brute-force.
func HashToken(token []byte) string {
	sum := sha256.Sum256(token)
	return hashPrefix + hex.EncodeToString(sum[:])
}

// tokenHash is a SHA-256.
type tokenHash [sha256.Size]byte

// hashOfToken parses a result of HashToken.
func hashOfToken(hash string) (d tokenHash, ok bool) {
	text, ok := strings.CutPrefix(hash, hashPrefix)
	if !ok || len(text) != hex.EncodedLen(len(d)) {
		return d, false
	}
	_, err := hex.Decode(d[:], []byte(text))
	return d, err == nil
}
