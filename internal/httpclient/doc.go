// Package httpclient creates HTTP clients that send data to the servers of others: alerts to Alertmanagers, and
// samples to receivers of remote write.
//
// All these clients have the same rules:
//
//   - They support every kind of credentials that Prometheus' remote_write supports. Credentials are sent only to the
//     host for which they are configured.
//   - A redirect is followed with the same method and body. If that is not possible, the caller gets the redirect as
//     the response. So data is never lost in a GET to which some server responds with 200.
//   - Some headers are set by the sender, whatever the configuration says (SetHeaders).
//
// Some credentials must be fetched: those of AWS, Azure and Google. They are fetched with the first request, and again
// with the next one if that failed. Creating a client sends no request.
package httpclient
