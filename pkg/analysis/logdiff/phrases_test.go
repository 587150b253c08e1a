package logdiff

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func (s *scene) chineseName() string {
	surnames, given := []rune("赵钱孙李周吴郑王冯陈"), []rune("伟芳娜敏静磊军洋")
	return string([]rune{surnames[s.rnd.IntN(len(surnames))], given[s.rnd.IntN(len(given))]})
}

func TestNewMessageWithoutSpaces(t *testing.T) {
	s := newScene(t)
	s.each("auth", 2, 0, 2*half, func(bool) string { return "INFO 用户" + s.chineseName() + "登录成功，来自内网" })
	s.each("auth", 4, 1800, 2*half, func(bool) string { return "INFO 用户" + s.chineseName() + "登录失败，来自内网" })
	s.requireRows("auth new =用户<_>登录失败，来自内网")
}

func TestDurationsWithoutSpaces(t *testing.T) {
	for _, format := range []string{"查询完成，耗时%dms。", "查询耗时：%d毫秒", "処理に%dミリ秒かかりました", "ใช้เวลา %d มิลลิวินาที"} {
		s := newScene(t)
		s.each("db", 2, 0, 2*half, func(now bool) string {
			return "INFO " + fmt.Sprintf(format, pick(now, 20, 900)+s.rnd.IntN(10))
		})
		rows := s.rows()
		require.Len(t, rows, 1, format)
		require.Equal(t, changeHigher, rows[0].Change)
		require.InDelta(t, 0.909, rows[0].Now, 0.01)
	}
}
