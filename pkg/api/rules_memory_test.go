package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
)

func TestParsingOfARuleGroupCountsAsMemory(t *testing.T) {
	budget := membudget.New(16<<20, 16<<20)
	read := func(body string) (status int) {
		account := budget.Open()
		defer account.Close()
		ctx := membudget.With(t.Context(), account)
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", strings.NewReader(body))
		got, err := readGroup(httptest.NewRecorder(), r)
		if err != nil {
			status, _ = statusOf(r, err)
			return status
		}
		require.Len(t, got, len(body))
		return http.StatusOK
	}
	text, numbers := strings.Repeat("word ", 200_000), strings.Repeat("1,", 200_000)
	require.Equal(t, http.StatusOK, read(text))
	require.Equal(t, http.StatusOK, read(numbers[:len(numbers)/2]))
	require.Equal(t, http.StatusRequestEntityTooLarge, read(numbers))

	other := budget.Open()
	defer other.Close()
	require.NoError(t, other.Take(12<<20))
	require.Equal(t, http.StatusServiceUnavailable, read(text))
	require.Equal(t, http.StatusOK, read("{name: g, rules: [{alert: A, expr: vector(1)}]}"))
}
