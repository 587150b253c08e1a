// Package alertmanager sends alerts to Alertmanagers over version 2 of their API.
//
// Terms:
//
//   - Tenants: sends the alerts of all tenants. Each tenant has a Notifier, which is replaced when the tenant's
//     settings change.
//   - target: one Alertmanager. Its address is used as it is, or service discovery by DNS finds it.
//   - queue: the alerts that wait for one target. Each target has its own queue, so an unresponsive target does not
//     delay the others.
//
// A queue holds at most Config.QueueCapacity alerts. They are deduplicated by their labels: a newer version of an alert
// replaces the queued one. So a queue is full only when it holds that many different alerts. Then the oldest alert is
// dropped and counted.
//
// Temporary failures are no answer, status 408, 429 or 5xx, and a redirect that cannot be followed. These alerts are
// retried with exponential backoff until they are delivered or replaced. So an outage of a receiver loses nothing until
// the queue is full. Alerts that the receiver rejects (other 4xx) are dropped and counted.
//
// A request is bounded by the number of its alerts and by its bytes. If it is too large for a proxy all the same, its
// alerts are sent in smaller requests, and that is no error. Only a single alert is rejected for its size. A request
// that keeps failing without a timeout is split, too, if an empty one succeeds. So no alert waits for a refused one.
//
// Tenants.Failure tells users that alerts do not arrive (failure.go). A failure lasts until a request succeeds. After
// alerts were rejected, these alerts must arrive, or others five minutes later. Tenants.DeliveredSince lets the ruler
// find the alerts that have fired and ended in between, of which Alertmanager notifies nobody.
//
// Locks: Tenants.mu guards the table of notifiers, Notifier.mu the table of targets, and queue.mu one queue.
// Notifier.mu is taken before queue.mu and health.mu. None of these three is held over I/O.
package alertmanager
