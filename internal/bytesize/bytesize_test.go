package bytesize

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrite(t *testing.T) {
	for _, c := range []struct {
		n                                       int64
		format, short, limit, shortLimit, plain string
	}{
		{-1, "", "", "-1B", "-1B", "-1 B"},
		{0, "0B", "0B", "0B", "0B", "0 B"},
		{5, "5B", "5B", "5B", "5B", "5 B"},
		{999, "999B", "999B", "999B", "999B", "999 B"},
		{1000, "1KB", "1.0kB", "1000B", "1000B", "1000 B"},
		{1023, "1023B", "1.0kB", "1023B", "1023B", "1023 B"},
		{1024, "1KiB", "1.0kB", "1KB", "1KB", "1.0 KiB"},
		{1500, "1500B", "1.5kB", "1500B", "1.46KB", "1.5 KiB"},
		{1536, "1536B", "1.5kB", "1536B", "1.5KB", "1.5 KiB"},
		{1537, "1537B", "1.5kB", "1537B", "1.5KB", "1.5 KiB"},
		{9950, "9950B", "10kB", "9950B", "9.72KB", "9.7 KiB"},
		{10000, "10KB", "10kB", "10000B", "9.77KB", "9.8 KiB"},
		{999949, "999949B", "1000kB", "999949B", "976.51KB", "976.5 KiB"},
		{999999, "999999B", "1000kB", "999999B", "976.56KB", "976.6 KiB"},
		{1000000, "1MB", "1.0MB", "1000000B", "976.56KB", "976.6 KiB"},
		{1048576, "1MiB", "1.0MB", "1MB", "1MB", "1.0 MiB"},
		{3145728, "3MiB", "3.1MB", "3MB", "3MB", "3.0 MiB"},
		{1572864, "1536KiB", "1.6MB", "1536KB", "1.5MB", "1.5 MiB"},
		{5000000000, "5GB", "5.0GB", "5000000000B", "4.66GB", "4.7 GiB"},
		{1099511627776, "1TiB", "1.1TB", "1TB", "1TB", "1.0 TiB"},
		{1125899906842624, "1PiB", "1.1PB", "1PB", "1PB", "1024.0 TiB"},
		{1152921504606846976, "1EiB", "1.2EB", "1024PB", "1024PB", "1048576.0 TiB"},
		{9223372036854775807, "9223372036854775807B", "9.2EB", "9223372036854775807B", "8192PB", "8388608.0 TiB"},
	} {
		if c.n >= 0 {
			require.Equal(t, c.format, Format(uint64(c.n)))
			require.Equal(t, c.short, Short(float64(c.n)))
		}
		require.Equal(t, c.limit, FormatLimit(c.n))
		require.Equal(t, c.shortLimit, ShortLimit(c.n))
		require.Equal(t, c.plain, FormatIEC(c.n))
	}
	for n, want := range map[float64]string{0.5: "0B", 9.6: "10B", 11.47: "12B", 28.51: "28B", 1e30: "1000000000000EB"} {
		require.Equal(t, want, Short(n))
	}
}

// none is the expected value of a text that is refused.
const none int64 = -1

func TestParse(t *testing.T) {
	for _, c := range []struct {
		text         string
		query, limit int64
	}{
		{"", none, none},
		{" ", none, none},
		{"0", 0, none},
		{"0B", 0, 0},
		{"42", 42, none},
		{"42 ", 42, none},
		{"100b", 100, 100},
		{"1.5KB", 1500, 1536},
		{"1.5kib", 1536, 1536},
		{"2Ki", 2048, none},
		{"3 MiB", 3145728, 3145728},
		{" 3MB", none, 3145728},
		{"2 GB", 2000000000, 2147483648},
		{"5g", 5000000000, 5368709120},
		{"1T", 1000000000000, 1099511627776},
		{"1PB", 1000000000000000, 1125899906842624},
		{"1E", 1000000000000000000, none},
		{"2EiB", 2305843009213693952, none},
		{"0.5", 0, none},
		{"1.9", 1, none},
		{"1,024b", none, none},
		{"63KiB1023B", none, 65535},
		{"4MB4", none, none},
		{"KB", none, none},
		{"1XB", none, none},
		{"1KBx", none, none},
		{"1 kilobyte", none, none},
		{"1..5KB", none, none},
		{"-1", none, none},
		{"99EB", none, none},
		{"99999PB", none, none},
		{"7PiB", 7881299347898368, 7881299347898368},
		{"12345678901234567", 12345678901234568, none},
		{"1e3", none, none},
	} {
		n, err := Parse(c.text)
		query := int64(n)
		if err != nil {
			query = none
		}
		require.Equal(t, c.query, query, c.text)
		limit, err := ParseLimit(c.text)
		if err != nil {
			limit = none
		}
		require.Equal(t, c.limit, limit, c.text)
	}
	n, err := ParseFloat("0.25KB")
	require.NoError(t, err)
	require.Equal(t, 250.0, n)
	for text, want := range map[string]error{"KB": ErrNumber, "5XB": ErrUnit, "99EB": ErrLarge} {
		_, err := Parse(text)
		require.ErrorIs(t, err, want)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"1.5KB", "3 MiB", "1537", "18446744073709551615", "9007199254740993 K"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := Parse(text); err == nil {
			again, err := Parse(Format(n))
			require.NoError(t, err)
			require.Equal(t, n, again)
		}
		if n, err := ParseLimit(text); err == nil {
			again, err := ParseLimit(FormatLimit(n))
			require.NoError(t, err)
			require.Equal(t, n, again)
		}
	})
}

func BenchmarkParse(b *testing.B) {
	for _, text := range []string{"512", "1.5KB", "3 MiB"} {
		b.Run(text, func(b *testing.B) {
			for b.Loop() {
				_, _ = Parse(text)
			}
		})
	}
}
