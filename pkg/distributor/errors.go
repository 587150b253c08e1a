package distributor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// The statuses of a PushError, in addition to those that limits configure.
const (
	statusBadRequest      = 400
	statusUnauthorized    = 401
	statusNoStreams       = 422
	statusTooMany         = 429
	statusClientGone      = 499
	statusUnavailable     = 503
	defaultRetryAfter     = 5 * time.Second
	maxRetryAfter         = time.Minute
	unavailableRetryAfter = 2 * time.Second
)

// PushError is the error of a push that was refused, at least in part. What it does not name is stored.
type PushError struct {
	// Status is the status of the HTTP answer.
	Status int
	// Text is its body: the cause in the first line.
	Text string
	// RetryAfter is the time after which the client may retry, 0 if it shouldn't.
	RetryAfter time.Duration
	// Refused is the number of lines refused, Stored that of lines stored nonetheless.
	Refused, Stored int
	// OverStreamLimit has the streams that the limit of active streams has refused.
	OverStreamLimit []writeapi.Rejection
	// TryOtherMember is set if the tenant has used up this member's part of its rate, and there are other members.
	TryOtherMember bool
	cause          error
}

// Error returns the text.
func (e *PushError) Error() string { return e.Text }

// Unwrap returns the cause, nil if the push itself is at fault.
func (e *PushError) Unwrap() error { return e.cause }

func tenantError(err error) error {
	status := statusBadRequest
	if errors.Is(err, tenant.ErrNoOrgID) {
		status = statusUnauthorized
	}
	return &PushError{Status: status, Text: err.Error(), cause: err}
}

// ingesterError returns the error of a push of which nothing is known to be stored. It is never 500, on which some
// clients drop the batch.
func ingesterError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return &PushError{Status: statusClientGone, Text: "push cancelled: " + ctx.Err().Error(), cause: err}
	}
	return &PushError{Status: statusUnavailable, Text: "cannot store push: " + err.Error(), RetryAfter: unavailableRetryAfter, cause: err}
}

// rejection is a reason why entries were refused.
type rejection struct {
	reason string
	status int
	// text describes the first entry or stream, count is their number.
	text  string
	count int
	// lines is the number of lines in them.
	lines int
	// overStreamLimit is PushError.OverStreamLimit.
	overStreamLimit []writeapi.Rejection
}

// rejections are those of one request, in the order of their appearance. There are no more than there are reasons.
type rejections []rejection

// add counts refused lines and returns the rejection of that reason. If it has no text yet, the caller must set it.
func (p *rejections) add(reason string, status, lines int) *rejection {
	for i := range *p {
		if one := &(*p)[i]; one.reason == reason {
			one.count++
			one.lines += lines
			return one
		}
	}
	*p = append(*p, rejection{reason: reason, status: status, count: 1, lines: lines})
	return &(*p)[len(*p)-1]
}

// answer returns the error for the client, nil if nothing was refused; stored is the number of lines stored
// nonetheless. 429 takes precedence over the other statuses: then a retry may store more.
func (p rejections) answer(stored int) error {
	if len(p) == 0 {
		return nil
	}
	total, refused, status := 0, 0, 0
	for i := range p {
		total += p[i].count
		refused += p[i].lines
		status = max(status, p[i].status)
	}
	if slices.ContainsFunc(p, func(r rejection) bool { return r.status == statusTooMany }) {
		status = statusTooMany
	}
	var b strings.Builder
	for i := range p {
		if i > 0 {
			b.WriteString("; ")
		}
		if total > 1 {
			fmt.Fprintf(&b, "%d errors like: ", p[i].count)
		}
		b.WriteString(p[i].text)
	}
	e := &PushError{Status: status, Text: b.String(), Refused: refused, Stored: stored}
	for i := range p {
		e.OverStreamLimit = append(e.OverStreamLimit, p[i].overStreamLimit...)
	}
	if status == statusTooMany {
		e.RetryAfter = defaultRetryAfter
	}
	return e
}

// rejectionStatus returns the status for entries that an ingester has rejected.
func rejectionStatus(kind writeapi.RejectionKind) int {
	if kind == writeapi.StreamLimit || kind == writeapi.StreamRate {
		return statusTooMany
	}
	return statusBadRequest
}

// refused adds the rejections of an ingester.
func (p *rejections) refused(err *writeapi.RejectedError, tenantID string) {
	for i := range err.Rejections {
		r := &err.Rejections[i]
		one := p.add(r.Kind.Reason(), rejectionStatus(r.Kind), r.Entries)
		if one.text == "" {
			one.text = r.Text(tenantID)
		}
		if r.Kind == writeapi.StreamLimit {
			one.overStreamLimit = append(one.overStreamLimit, *r)
		}
	}
}
