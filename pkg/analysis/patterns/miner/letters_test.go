package miner

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// joined returns each beginning with each end.
func joined(beginnings, ends string) (names []string) {
	for beginning := range strings.FieldsSeq(beginnings) {
		for end := range strings.FieldsSeq(ends) {
			names = append(names, beginning+end)
		}
	}
	return names
}

var (
	chineseNames  = joined("赵 钱 孙 李 周 吴 郑 王 冯 陈", "伟 芳 娜 敏 静 磊 小军 海洋")
	japaneseNames = joined("佐藤 鈴木 高橋 田中 伊藤 林 山本 中村", "太郎 花子 健 さくら 美咲 ケン 大輔 翔")
	thaiNames     = joined("สม วิ ประ กิตติ ณัฐ อร ธน พร", "ชาย ศักดิ์ พงษ์ วรรณ ชัย พล ทิพย์ รัตน์")
	koreanNames   = joined("김 이 박 최 정 강 조 윤", "민준 서연 도윤 지우 하은 현 수빈 영호")
)

// Each pattern gives lines with names for its wildcards, and must be found again, in whatever order the lines come.
func TestNamesInTextWithoutSpaces(t *testing.T) {
	f := func(names []string, patterns ...string) {
		t.Helper()
		for seed := range uint64(testshort.Rounds(4)) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			lines := make([]string, 150*len(patterns))
			for i := range lines {
				lines[i] = patterns[rnd.IntN(len(patterns))]
				for strings.Contains(lines[i], Wildcard) {
					lines[i] = strings.Replace(lines[i], Wildcard, names[rnd.IntN(len(names))], 1)
				}
			}
			if !assert.ElementsMatch(t, patterns, mine(t, New(DefaultConfig()), lines...), "seed %d", seed) {
				return
			}
		}
	}
	f(chineseNames, "用户<_>登录成功", "用户<_>登录失败", "用户<_>修改了密码")
	f(chineseNames, "用户<_>下单，来自内网", "用户<_>付款，来自内网", "用户<_>退货，来自内网")
	f(chineseNames, "<_>加入房间", "<_>离开房间", "欢迎新同事<_>")
	f(chineseNames, "用户<_>关注了作者<_>", "客服【<_>】接待顾客（<_>）", "收件人：<_>，寄件人：<_>。")
	f(append(joined("ann ben u", "a 7"), chineseNames...), "用户<_>登录成功", "用户<_>登录失败")
	customers := strings.Fields("新华书店 华信科技 远大物流公司 星光 金山国际贸易有限责任总部 海天酒家 东方明珠电视塔 小米 绿地集团")
	f(customers, "客户<_>提交的订单等待审核", "这个仓库的库存紧张：<_>")
	f(japaneseNames, "ユーザー<_>がログインしました", "ユーザー<_>がログインできません", "<_>さんの注文を受け付けました")
	f(thaiNames, "ผู้ใช้<_>เข้าสู่ระบบสำเร็จ", "ผู้ใช้<_>เข้าสู่ระบบไม่สำเร็จ", "ผู้ใช้<_>เปลี่ยนรหัสผ่าน")
	f(thaiNames, "ลูกค้า<_> <_>ชำระเงินแล้ว", "ส่งพัสดุถึง <_> แล้ว")
	f(koreanNames, "<_>님이 로그인했습니다", "<_>님이 결제에 실패했습니다")
}

// A wildcard for names takes neither an outcome nor more text than the names had.
func TestNewMessageBesideNames(t *testing.T) {
	var lines []string
	for _, format := range []string{"用户%s通过验证", "用户%s未通过验证", "用户%s第二次通过验证"} {
		for _, name := range chineseNames {
			lines = append(lines, fmt.Sprintf(format, name))
		}
	}
	want := []string{"用户<_>通过验证", "用户<_>未通过验证", "用户<_>第二次通过验证"}
	require.Equal(t, want, mine(t, New(DefaultConfig()), lines...))
}

func TestPhrasesThatStayApart(t *testing.T) {
	f := func(lines ...string) {
		t.Helper()
		assert.Len(t, mine(t, New(DefaultConfig()), lines...), len(lines), lines[0])
	}
	f("订单同步任务成功", "订单同步任务失败", "订单同步任务超时", "订单同步任务开始", "订单同步任务取消")
	f("job 7 on shard 2: 缓存预热", "job 7 on shard 2: 磁盘空间紧张", "job 7 on shard 2: 等待主节点选举")
	f(`{"event":"支付成功","id":1}`, `{"event":"支付失败","id":1}`)
	f("结果=支付成功", "结果=支付失败")
	f("คำสั่งซื้อ17สำเร็จ", "คำสั่งซื้อ18ล้มเหลว")
}

func TestFullWidthSigns(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		assert.Equal(t, []string{want}, mine(t, New(DefaultConfig()), lines...))
	}
	f("找不到文件“<_>”", "找不到文件“报表”", "找不到文件“年度 总结”")
	f("商品「<_>」は在庫切れです", "商品「りんご」は在庫切れです", "商品「緑茶」は在庫切れです")
	f("下单(城市=<_>，渠道＝<_>)", "下单(城市=北京，渠道＝门店)", "下单(城市=上海，渠道＝网站)")
	f("注文<_>件", "注文１２件")
	f("重试节点<_>", "重试节点1、2，3")
	f("คำสั่งซื้อ<_>สำเร็จ", "คำสั่งซื้อ17สำเร็จ", "คำสั่งซื้อ๑๘สำเร็จ")
}

// Phrases of few letters are split and merged often, and in many ways.
func TestRandomPhrasesAreFound(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	parts := strings.Split("甲|乙|丙|丁|戊|己|庚|辛|甲乙|不|ก|กิ|\u0e34|の|，| |7|a|“|”|＝|", "|")
	for range testshort.Rounds(100) {
		common := make([]string, 2+rnd.IntN(70))
		for i := range common {
			common[i] = parts[rnd.IntN(len(parts))]
		}
		places := []int{rnd.IntN(len(common)), rnd.IntN(len(common)), rnd.IntN(len(common))}
		lines := make([]string, 60)
		for i := range lines {
			common[places[rnd.IntN(len(places))]] = parts[rnd.IntN(len(parts))] + parts[rnd.IntN(len(parts))]
			lines[i] = strings.Join(common, "")
		}
		mine(t, New(DefaultConfig()), lines...)
	}
}
