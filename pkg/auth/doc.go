// Package auth is the built-in authentication and authorization: it identifies the user of a request, and the tenants
// that the user may name. It is optional. Without it the store takes the tenant from X-Scope-OrgID, as Loki does, and a
// proxy in front of the store must authenticate requests.
//
// Terms:
//
//   - User: an entry of the users file. Its credentials are a password (basic authentication), tokens (bearer) and
//     names of client certificates. Its Tenants are those that it may name in X-Scope-OrgID. Its Scopes are what it may
//     do.
//   - Person: somebody whom a trusted Proxy has signed in. A person is a User that is made for one request, from all
//     entries that list the name or a group of the person (person.go).
//   - Authenticator: holds the users. It reloads them while the store runs. If their source is invalid or missing,
//     the users stay as they are.
//
// Secrets are kept only as hashes. Passwords are hashed by bcrypt, because people choose them. Tokens are random and
// long, so SHA-256 is enough for them. A long random password may have a SHA-256 hash, too.
//
// bcrypt is slow, so the result of a check is cached under a keyed hash of name and password, until the users change.
// The number of concurrent checks is limited, and so is the number that waits.
//
// Locks: The lock of Authenticator.file is taken before all others. credentialIndex.mu is an innermost lock and is
// not held while bcrypt works.
package auth
