package deliveries

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func fixture(t testing.TB, name string) []byte {
	text, err := os.ReadFile("testdata/" + name)
	require.NoError(t, err)
	return bytes.TrimSpace(text)
}

func TestFormats(t *testing.T) {
	chunk := chunkAt("acme", time.Date(2026, 1, 10, 12, 30, 0, 0, time.UTC))
	t.Run("file", func(t *testing.T) {
		f, err := parseFile(fixture(t, "file-v1.json"))
		require.NoError(t, err)
		require.True(t, f.Deliveries[0].HasChunk(chunk))
		require.Equal(t, string(fixture(t, "file-v1.json")), string(encode(f)))
	})
	t.Run("receipt", func(t *testing.T) {
		r, err := parseReceipt(fixture(t, "receipt-v1.json"))
		require.NoError(t, err)
		require.Equal(t, Reclaimed, r.Outcome)
		require.Equal(t, string(fixture(t, "receipt-v1.json")), string(encode(r)))
	})
	t.Run("stray", func(t *testing.T) {
		s, err := parseStray(fixture(t, "stray-v1.json"))
		require.NoError(t, err)
		require.Equal(t, string(fixture(t, "stray-v1.json")), string(encode(s)))

		const command = "`logstore reclaim -config.file='my loki.yaml' -bucket='s3 http://minio:9000/rules' "
		require.Equal(t, "between 2026-01-10T12:00:00Z and 2026-01-10T12:45:00Z the store wrote to another bucket, "+
			"s3 http://minio:9000/rules: lines with timestamps from 2026-01-10T12:00:00Z to 2026-01-10T13:00:00Z are "+
			"there. If that is the right bucket, correct the configuration. Otherwise "+command+"-write` copies them, "+
			"or "+command+"-give-up` ends this warning",
			newBucket("right").stores().Describe([]*Stray{s}, ConfigFlags("my loki.yaml", false)))
	})
}

// TestDeliveryIsBounded adds chunks of many tenants and times. The delivery stays small, and covers all of them.
func TestDeliveryIsBounded(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	d := Delivery{Streams: make([]byte, filterBytes)}
	var chunks []model.ChunkRef
	for range 5000 {
		c := chunkAt(fmt.Sprint(random.IntN(3*maxTenants)), epoch.Add(time.Duration(random.IntN(10000))*time.Hour))
		c.Fingerprint = random.Uint64()
		d.addChunk(c)
		chunks = append(chunks, c)
	}
	for _, c := range chunks {
		require.True(t, d.HasChunk(c))
		require.False(t, d.addChunk(c), "the file is not written again")
	}
	require.Less(t, len(encode(d)), 40<<10)
}

func FuzzParse(f *testing.F) {
	for _, name := range []string{"file-v1.json", "receipt-v1.json", "stray-v1.json"} {
		f.Add(fixture(f, name))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		_, _ = parseReceipt(text)
		if s, err := parseStray(text); err == nil {
			require.NotEmpty(t, newBucket("right").stores().Describe([]*Stray{s}, ""))
		}
		if saved, err := parseFile(text); err == nil {
			for _, d := range saved.Deliveries {
				d.addChunk(chunkAt("acme", epoch))
			}
		}
	})
}
