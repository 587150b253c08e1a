package search

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/querier"
)

func TestDeletionSaysWhatItLeaves(t *testing.T) {
	s := newStore(t, inBucket)
	shop, api := serviceStream("shop"), serviceStream("api")
	s.add(shop, `{"level":"INFO","mdc":{"user_id":"42","tenant":"a"}}`)
	s.add(shop, `{"level":"INFO","mdc":{"user_id":"420"},"order":42}`)
	s.add(shop, `{"level":"INFO","mdc":{"user_id":"42"},"user_id":42}`)
	s.add(shop, `INFO paid {"ctx":{"user_id":42}} for ctx.user_id=42`)
	s.add(api, "paid", "app_user_id", "42")
	for i := range 2 * leftPage { // Newer lines have the field, or only mention it.
		s.add(api, fmt.Sprintf([]string{"user_id=42 n=%d", `{"level":"info","msg":"user_id=42 n=%d"}`}[min(i%4, 1)], i))
	}
	year := s.interval
	year.Start -= int64(365 * 24 * time.Hour)
	ctx := querier.WithDeletionQueries(s.ctx)
	parse := func(text string) *Query {
		q, err := ParseForDeletion(text)
		require.NoError(t, err)
		return q
	}

	for text, want := range map[string]struct {
		lines  int64
		fields string
	}{
		"user_id:42":                       {3, "app_user_id ctx.user_id mdc.user_id"},
		"@user_id:42":                      {3, "app_user_id ctx.user_id mdc.user_id"},
		"service:api user_id:42":           {1, "app_user_id"},
		`{service_name="api"} user_id:42`:  {1, "app_user_id"},
		"user_id:42 tenant:a":              {1, "app_user_id ctx.user_id mdc.tenant mdc.user_id"},
		"user_id:(7 OR 420)":               {1, "mdc.user_id"},
		"user_id:7 OR zzz OR user_id:420":  {1, "mdc.user_id"},
		"(INFO user_id:420) OR order:1234": {1, "mdc.user_id"},
		"user_id:7":                        {},
		"order:42":                         {},
		"paid -user_id:42":                 {},
	} {
		left := parse(text).Left(ctx, s.querier, year)
		if want.lines == 0 {
			require.Nil(t, left, text)
			continue
		}
		require.NotNil(t, left, text)
		require.Equal(t, want.lines, left.Lines, left.Note)
		require.Equal(t, want.fields, strings.Join(left.Fields, " "), text)
		require.Contains(t, left.Note, left.Search)
		require.Equal(t, s.count(parse(text).LogQL())+int(left.Lines), s.count(parse(left.Search).LogQL()), left.Search)
		require.Nil(t, parse(left.Search).Left(ctx, s.querier, year), left.Search)
	}

	ended, cancel := context.WithCancel(ctx)
	cancel()
	require.Contains(t, parse("user_id:42").Left(ended, s.querier, year).Note, "could not be counted")

	q := parse("user_id:42")
	advice := q.NewAdvice()
	q.Advise(ctx, s.querier, year, advice)
	require.Contains(t, strings.Join(advice.Notes, " "), "but not in a field")
	require.NotContains(t, strings.Join(advice.Notes, " "), "value alone")
}
