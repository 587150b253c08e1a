package logfile

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/simplifiedchinese"
)

func encoded(t testing.TB, name, text string) string {
	t.Helper()
	e, err := EncodingOf(name)
	require.NoError(t, err)
	out, err := e.NewEncoder().String(text)
	require.NoError(t, err)
	return out
}

func decodedText(t testing.TB, r io.Reader, e Encoding) (text string, foundUTF8 bool) {
	t.Helper()
	opts := Options{Encoding: e, Binary: true, foundUTF8: new(atomic.Bool)}
	r, err := decoded(r, &opts)
	require.NoError(t, err)
	out, err := io.ReadAll(r)
	require.NoError(t, err)
	return string(out), opts.foundUTF8.Load()
}

func TestUTF8BesideANamedEncoding(t *testing.T) {
	// f reads a text whose even parts are in the named encoding, and whose odd parts are in UTF-8.
	f := func(name string, parts ...string) {
		t.Helper()
		var text string
		for i, part := range parts {
			if i%2 == 0 {
				part = encoded(t, name, part)
			}
			text += part
		}
		e, _ := EncodingOf(name)
		for _, r := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			got, foundUTF8 := decodedText(t, r, e)
			assert.Equal(t, strings.Join(parts, ""), got)
			assert.Equal(t, len(parts) > 1, foundUTF8, got)
		}
	}
	f("gbk", "", "ERROR 数据库连接失败\ntook 5µs")
	f("gbk", strings.Repeat("INFO started\n", 1000), "ERROR 超时\r\n")
	f("gbk", "支付网关超时\n", "数据库连接失败\n", "请稍后重试\n")
	f("gbk", "", "a → b\n")
	f("gbk", "", "数据库连接失败\n请稍后重试"+"。"[:2]+"\n") // A logger has cut the line.
	f("shift_jis", "接続に失敗しました\n", "ログインしました\n")
	f("windows-1251", "", "да\n", "ошибка\n")
	f("windows-1252", "", "café\n", "déjà\n")
	// These bytes are valid UTF-8 by chance.
	f("gbk", "茅台\n支付网关超时\n茅台\n")
	f("windows-1251", "помилка\nНі\n")
	f("iso-2022-jp", "接続\n")
	f("utf-16le", "a\n接続\n")
}

func TestFollowKeepsUTF8(t *testing.T) {
	onSite(t, func(s *site) {
		s.follower.cfg.Options.Encoding = simplifiedchinese.GBK
		s.write("new.log", "连接失败\n")
		s.expect("连接失败")

		s.restart()
		s.follower.cfg.Options.Encoding = simplifiedchinese.GBK
		s.write("new.log", encoded(t, "gbk", "网关超时\n")+"请稍后重试\n")
		s.expect("网关超时", "请稍后重试")
	}, "*.log")
}

// Earlier releases have counted the bytes of the garbled text, which is longer.
func TestFollowResumesAfterGarbledUTF8(t *testing.T) {
	onSite(t, func(s *site) {
		s.follower.cfg.Options.Encoding = simplifiedchinese.GBK
		s.write("new.log", "连接失败\n")
		s.expect("连接失败")

		garbled, err := simplifiedchinese.GBK.NewDecoder().String("连接失败\n")
		require.NoError(t, err)
		old := &s.follower.files[0].Position
		old.End, old.Offset, old.KeepsUTF8 = int64(len(garbled)), int64(len(garbled)), false
		s.restart()
		s.follower.cfg.Options.Encoding = simplifiedchinese.GBK
		s.write("new.log", "the next line\n")
		s.expect("the next line")
	}, "*.log")
}

func FuzzMixedText(f *testing.F) {
	f.Add("连接失败\n\xd0\xc5\xcf\xa2\r\n\xc3\xa9")
	f.Fuzz(func(t *testing.T, text string) {
		text = "a" + text // A byte-order mark would choose the encoding.
		whole, _ := decodedText(t, strings.NewReader(text), simplifiedchinese.GBK)
		byByte, _ := decodedText(t, iotest.OneByteReader(strings.NewReader(text)), simplifiedchinese.GBK)
		require.Equal(t, whole, byByte)
	})
}
