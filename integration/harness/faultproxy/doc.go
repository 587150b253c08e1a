// Package faultproxy is a proxy between a client and a real HTTP server that injects faults into chosen requests: it
// returns errors, hangs, delays, resets connections, truncates, extends and damages bodies, and drops the responses to
// executed requests. Only tests import it.
//
// A Rule defines which requests are broken, how many, and with what probability. The random numbers are seeded, so that
// a run can be repeated as far as the order of requests allows. The first matching rule applies. Requests without one
// pass unchanged.
package faultproxy
