package miner

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Chinese, Japanese and Thai put no spaces between words, and Korean puts none before its particles. A run of letters
// of such a script is a phrase. The tokenizer makes one word of a phrase, whose width says how many words it may hold.
const (
	// wordWidth is the width of a word of any other script. It is also the width of a usual name.
	wordWidth = 9
	// maxLongName is the number of words for which a long name, such as an address, may count.
	maxLongName = 8
	// syllableWidth is the width of an ideograph or a Korean syllable. Other letters have the width 1, and marks none.
	syllableWidth = 3
	// firstIdeograph is where the scripts of East Asia begin.
	firstIdeograph = 0x2e80
)

// inPhrase reports whether a character is a letter or a mark of a script without spaces.
func inPhrase(r rune) bool {
	const firstThai = 0xe00
	if r < firstThai {
		return false
	}
	unspaced := r >= firstIdeograph || unicode.In(r, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
	return unspaced && (unicode.IsLetter(r) || unicode.IsMark(r) || r == '・') // The dot joins the parts of a name.
}

// isPhrase reports whether a word is a phrase.
func isPhrase(text string) bool {
	if text == "" || text[0] < utf8.RuneSelf {
		return false
	}
	r, _ := utf8.DecodeRuneInString(text)
	return inPhrase(r)
}

func endOfPhrase(s string, at int) int {
	for i, r := range s[at:] {
		if !inPhrase(r) {
			return at + i
		}
	}
	return len(s)
}

func widthOf(text string) (width int) {
	if !isPhrase(text) {
		return wordWidth
	}
	for _, r := range text {
		const lastKana = 0x30ff
		switch {
		case r > lastKana:
			width += syllableWidth
		case !unicode.IsMark(r):
			width++
		}
	}
	return width
}

// wordsIn returns the number of words for which a word counts. Only a phrase counts for several.
func wordsIn(text string) int { return max(1, (widthOf(text)+wordWidth-1)/wordWidth) }

// isSentence reports whether a text begins with a phrase that tells an outcome, and so is no name.
func isSentence(text string) bool { return tellsOutcome(text[:endOfPhrase(text, 0)]) }

// phraseOutcomes are the outcomes of the scripts without spaces, by their first character: negations, the signs of a
// completed action, and the translations of outcomes. The lines have Chinese, its traditional forms, Japanese, Korean
// and Thai.
var phraseOutcomes = func() map[rune][]string {
	byFirst := map[rune][]string{}
	for _, text := range strings.Fields(`
		不 未 没 无法 无效 无权 非法 已 了 被 正在 失败 错误 出错 异常 故障 超时 过期 拒绝 禁止 警告 丢失 缺少 损坏 中断 断开
		成功 正常 完成 完毕 就绪 开始 结束 启动 停止 暂停 恢复 打开 开启 关闭 添加 新增 创建 删除 移除 更新 修改 插入 查询
		获取 设置 读取 写入 保存 发送 接收 收到 启用 禁用 重置 取消 锁定 登录 登出 退出 注销 注册
		沒 無 失敗 錯誤 異常 逾時 超時 過期 拒絕 啟動 關閉 結束 建立 刪除 查詢 讀取 寫入 登入
		ません ない なし ました エラー 例外 障害 拒否 タイムアウト 完了 開始 終了 起動 追加 作成 削除 変更 取得 送信 受信 有効
		切断 ログイン ログアウト
		없 않 못 실패 오류 에러 예외 거부 초과 경고 성공 완료 시작 종료 중지 추가 생성 삭제 수정 조회 로그인 로그아웃
		ไม่ ล้มเหลว ผิดพลาด หมดเวลา หมดอายุ ปฏิเสธ ถูก สำเร็จ เสร็จ แล้ว
		กำลัง เริ่ม หยุด เปิด ปิด เพิ่ม สร้าง แก้ไข เข้าสู่ ออกจาก`) {
		first, _ := utf8.DecodeRuneInString(text)
		byFirst[first] = append(byFirst[first], text)
	}
	return byFirst
}()

// leadingOutcome returns the outcome with which a phrase begins, or "".
func leadingOutcome(phrase string) string {
	first, _ := utf8.DecodeRuneInString(phrase)
	for _, text := range phraseOutcomes[first] {
		if strings.HasPrefix(phrase, text) {
			return text
		}
	}
	return ""
}

// tellsOutcome reports whether a phrase has an outcome anywhere.
func tellsOutcome(phrase string) bool {
	for i := range phrase {
		if leadingOutcome(phrase[i:]) != "" {
			return true
		}
	}
	return false
}

// closingQuotes has the closing quote for each opening quote beyond ASCII. Both have the same length.
var closingQuotes = map[string]string{"“": "”", "‘": "’", "「": "」", "『": "』", "《": "》"}

// narrow returns the sign of ASCII that has the role of a full-width sign. It returns any other text as it is.
func narrow(sign string) string {
	switch sign {
	case "，", "、":
		return ","
	case "；":
		return ";"
	case "：":
		return ":"
	case "＝":
		return "="
	case "“", "”", "‘", "’", "「", "」", "『", "』", "《", "》":
		return `"`
	}
	return sign
}
