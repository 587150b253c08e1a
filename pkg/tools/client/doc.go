// Package client is an HTTP client of a running store: logstore, or any other store with Loki's API.
//
// Terms:
//
//   - Config: address, tenant, credentials, certificates, and retries.
//     Flags fills a Config from a command line and from the environment variables that logcli reads.
//   - Client: sends requests. It adds the tenant and the credentials to each. It retries with exponential backoff
//     after 429, 5xx and failed connections. Every refusal becomes a StatusError with the store's text.
//   - Result: the answer to a query: streams, matrix, vector or scalar, and its statistics.
//   - Tail: an open websocket that delivers the frames of a tail. It does not reconnect by itself, because only the
//     caller knows which lines have arrived.
//   - Export: all entries of a log query in one streamed response. It does not reconnect either.
//
// Results have no warnings. Client.Do and Export.Read give the warnings of every answer to Config.Warn, and Flags
// connects Config.Warn to the standard error. So a command cannot drop a warning.
//
// Advise adds to an error a sentence that says what to do. Passwords and tokens are sent, but they are never part of an
// error.
package client
