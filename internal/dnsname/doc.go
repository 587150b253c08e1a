// Package dnsname resolves the addresses of servers by DNS: host names and SRV records, in Loki's notation.
package dnsname
