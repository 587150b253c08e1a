package objstore

import (
	"context"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// namedBucket is a bucket of which only the name may be used.
type namedBucket struct{ Bucket }

func (namedBucket) Name() string { return "secret" }

func TestMisconfigured(t *testing.T) {
	type answer struct {
		op  operation
		err error
	}
	newMeter := func(answers ...answer) Bucket {
		m := Metered(namedBucket{}, StoreKind{Name: "test"}, 0, prometheus.NewRegistry()).(*meter)
		for _, a := range answers {
			_ = m.call(t.Context(), a.op, func(context.Context) (int64, error) { return 0, a.err })
		}
		return m
	}
	f := func(want error, answers ...answer) {
		t.Helper()
		require.Equal(t, want, Misconfigured(Guarded(Prefixed(newMeter(answers...), "p/"))))
	}
	success := answer{opList, nil}
	noBucket := answer{opList, &RequestError{Status: 404, Code: "NoSuchBucket"}}
	outage := answer{opList, &RequestError{Status: 503, Temporary: true}}
	denied := &RequestError{Status: 403, Code: "AccessDenied"}

	f(nil)
	f(errNoBucket, noBucket)
	f(errNoBucket, outage, noBucket, outage, answer{opStat, ErrNotFound})
	f(errKeys, answer{opGet, &RequestError{Status: 403, Code: "InvalidAccessKeyId", Unauthenticated: true}})
	f(errKeys, answer{opGet, &RequestError{Status: 400, Code: "ExpiredToken", Unauthenticated: true}})
	f(errKeys, answer{opGet, &RequestError{Status: 403, Code: "AuthenticationFailed"}})
	f(errKeys, answer{opGet, &RequestError{Status: 401}})
	f(errKeys, answer{opList, denied}, answer{opPut, denied})

	f(nil, noBucket, success)
	f(nil, success, noBucket)
	f(nil, answer{opPut, denied}, success, answer{opPut, denied})
	f(nil, outage, answer{opGet, context.DeadlineExceeded})
	f(nil, answer{opGet, denied}, answer{opList, denied})
	f(nil, answer{opStat, &RequestError{Status: 403, Code: "Forbidden", Unauthenticated: true}})
	f(nil, answer{opGet, &RequestError{Status: 400, Code: "BadRequest", Unauthenticated: true}})
	f(nil, answer{opPut, &RequestError{Status: 403, Code: "RequestTimeTooSkewed", Temporary: true}})

	shards, err := Sharded([]Bucket{newMeter(success), newMeter(noBucket)})
	require.NoError(t, err)
	require.Equal(t, errNoBucket, Misconfigured(shards))
}
