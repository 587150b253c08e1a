// Package secretproof lets a process prove that it knows a shared secret without revealing the secret.
package secretproof
