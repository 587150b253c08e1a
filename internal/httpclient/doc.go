// Package httpclient creates HTTP clients that send data: alerts to Alertmanagers, samples to receivers of remote
// write, and the requests of commands to a store.
//
// All these clients have the same rules:
//
//   - They support every kind of credentials that Prometheus' remote_write supports. Credentials are sent only to the
//     host for which they are configured.
//   - A write follows a redirect with the same method and body, and only to the same route. Any other redirect is
//     ErrIntercepted, and so is a 2xx with a page of HTML. So a login page never passes for an acknowledgement.
//   - Some headers are set by the sender, whatever the configuration says (SetHeaders).
//
// Some credentials must be fetched: those of AWS, Azure and Google. They are fetched with the first request, and again
// with the next one if that failed. Creating a client sends no request.
package httpclient
