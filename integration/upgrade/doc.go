// Package upgrade tests the promises to released versions: their data opens, their interfaces stay, and their members
// work beside new members.
package upgrade
