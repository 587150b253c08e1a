package querier

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model/warn"
)

func TestWarningsNameNoBucket(t *testing.T) {
	ctx, warnings := WithWarnings(t.Context())
	Warn(ctx, warn.Remark, "%s failed: %s", "/a/b", errors.New("cannot list http://minio.internal:9000/logs: refused"))
	require.Equal(t, []string{"/a/b failed: cannot list <redacted>: refused"}, warnings.list)
}
