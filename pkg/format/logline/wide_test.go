package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPairsBetweenWideMarks(t *testing.T) {
	for _, line := range []string{
		"id=7，user=张三，cost=3ms",
		"id=7；user=张三；cost=3ms；",
		"id=7、user=张三、cost=3ms",
		"id=7｜user=张三｜cost=3ms",
		"id=7　user=张三　cost=3ms",
		"id=7， user=张三， cost=3ms",
		"id=7 ，user=张三 ，cost=3ms",
		`id="7"，user="张三"，cost=3ms`,
		"id=7 下单成功：user=张三，cost=3ms。",
		"id=7（user=张三）cost=3ms！请稍后",
		"id=7【user=张三】【cost=3ms】",
	} {
		for _, before := range []string{"", "INFO ", "INFO 下单成功，", "下单成功：", "完成。"} {
			assert.Equal(t, "id=7 / user=张三 / cost=3ms", offered(before+line), before+line)
			assert.True(t, IsIrregular([]byte(before+line), FormatOf([]byte(before+line))), before+line)
		}
	}
}

func TestWideMarksInValues(t *testing.T) {
	for line, want := range map[string]string{
		"INFO id=7，请稍后重试":       "id=7",
		"INFO user=张三（测试），id=7": "user=张三（测试） / id=7",
		`INFO msg="你好，id=7"`:    "msg=你好，id=7",
		"INFO 名前=たなか、id=7":      "名前=たなか / id=7",
	} {
		assert.Equal(t, want, offered(line), line)
	}

	const logfmt = `msg=你好，世界。 err="无法连接，id=7" n=1`
	assert.Equal(t, "msg=你好，世界。 / err=无法连接，id=7 / n=1", offered(logfmt))
	assert.False(t, IsIrregular([]byte(logfmt), Logfmt))
}

func TestPairsWithWideColon(t *testing.T) {
	const line = "INFO 下单成功：订单号：4711，userId：7。"
	assert.Equal(t, []string{"4711"}, valuesOf(line, "订单号"))
	assert.Equal(t, []string{"7"}, valuesOf(line, "userId"))
}
