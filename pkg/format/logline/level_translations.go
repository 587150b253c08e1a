package logline

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Some programs write their levels in the language of the machine. The names below are those of their own translations:
//
//   - OpenJDK's java.util.logging, as Tomcat uses it: de, es, fr, it, ja, ko, pt_BR, sv, zh_CN and zh_TW;
//   - the PostgreSQL server: de, fr, id, it, ka, ko, pl, pt_BR, ru, sv, tr, uk, zh_CN and zh_TW;
//   - the errors and warnings of Git and javac.
//
// They count in headers and fields, but not as words of a message.

// levelTranslations lists the names in capitals. An underscore stands for a blank.
//
//nolint:misspell // The names are not English.
var levelTranslations = []struct {
	level Level
	kind  spelling
	names string
}{
	// Java's FINEST and FINER. A time of day takes the AM of AM FEINSTEN.
	{Trace, ordinaryWord, "AM_FEINSTEN FEINSTEN MÁS_DETALLADO LE_PLUS_PRÉCIS OTTIMALE O_MAIS_DETALHADO FINASTE"},
	{Trace, ordinaryWord, "最も詳細 가장_미세 非常详细 最詳細"},
	{Trace, ordinaryWord, "FEINER MUY_DETALLADO PLUS_PRÉCIS MIGLIORE MAIS_DETALHADO FINARE 보다_미세 较详细 較詳細"},
	// Java's FINE and CONFIG. 詳細 is FINER in Japanese.
	{Debug, ordinaryWord, "FEIN DETALLADO PRÉCIS BUONO DETALHADO FIN 普通 미세 详细 詳細"},
	{Debug, ordinaryWord, "KONFIGURATION CONFIGURAR CONFIGURAZIONE CONFIGURAÇÃO KONFIG 構成 구성 配置 組態"},
	{Debug, usualName, "DEPURAÇÃO ОТЛАДКА НАЛАГОДЖЕННЯ გამართვა 디버그 调试 除錯"},

	{Info, usualName, "INFORMACIÓN INFOS INFORMAZIONI INFORMAÇÕES INFORMACJA BILGI BİLGİ ИНФОРМАЦИЯ ІНФОРМАЦІЯ"},
	{Info, usualName, "ინფორმაცია 情報 정보 信息 資訊"},
	{Info, postgresWord, "LOGG DZIENNIK СООБЩЕНИЕ ЗАПИСУВАННЯ ჟურნალი 로그 日志 日誌"}, // LOG
	{Notice, postgresWord, "HINWEIS NOTIFICA UWAGA NOTA NOTIS NOT ЗАМЕЧАНИЕ ПОВІДОМЛЕННЯ 알림 注意"},

	{Warn, usualName, "WARNUNG ADVERTENCIA AVERTISSEMENT AVVERTENZA ATTENZIONE ADVERTÊNCIA AVISO AVÍS VARNING"},
	{Warn, usualName, "PERINGATAN OSTRZEŻENIE UYARI ПРЕДУПРЕЖДЕНИЕ ПОПЕРЕДЖЕННЯ გაფრთხილება 警告 경고"},
	{Warn, ordinaryWord, "ATTENTION"},

	{Error, usualName, "SCHWERWIEGEND GRAVE ALLVARLIG 重大 致命的 심각 严重 嚴重"}, // Java's SEVERE
	{Error, usualName, "FEHLER ERREUR ERRORE FEL BŁĄD HATA KESALAHAN ОШИБКА ПОМИЛКА ГРЕШКА შეცდომა エラー 오류 错误 錯誤"},

	{Fatal, usualName, "FATALE FATALT KATASTROFALNY ÖLÜMCÜL ФАТАЛЬНО ფატალური 치명적오류 致命错误 致命錯誤"},
	{Fatal, postgresWord, "ВАЖНО"}, // FATAL
	{Fatal, postgresWord, "PANIK PANICO PANIKA PÂNICO KRİTİK ПАНИКА ПАНІКА პანიკა 손상 嚴重錯誤 灾难性错误 比致命错误还过分的错误"},
}

// postgresDetail is the Japanese DETAIL of PostgreSQL, which is no level.
const postgresDetail = "詳細:  "

// translation is one way to write a translated name.
type translation struct {
	levelName
	// capitals is set if the name has no small letter, and caseless if its script has none.
	capitals bool
	caseless bool
}

// translationsByHash has the names in capitals, in lower case and capitalized, by translationHash.
var translationsByHash = func() (buckets [1024][]translation) {
	for _, t := range levelTranslations {
		for name := range strings.FieldsSeq(t.names) {
			name = strings.ReplaceAll(name, "_", " ")
			lower := strings.ToLower(name)
			_, first := utf8.DecodeRuneInString(name)
			for _, text := range slices.Compact([]string{name, name[:first] + strings.ToLower(name[first:]), lower}) {
				hash := translationHash([]byte(text))
				buckets[hash] = append(buckets[hash], translation{
					levelName: levelName{text, t.level, t.kind},
					capitals:  text == name,
					caseless:  lower == name,
				})
			}
		}
	}
	return buckets
}()

// translationHash hashes the first three bytes of a text.
func translationHash(b []byte) int { return (int(b[0])*961 + int(b[1])*31 + int(b[2])) & 1023 }

// translationAt returns the translated name that begins at b[i] and ends with its word, or nil.
func translationAt(b []byte, i int) *translation {
	if i+3 > len(b) {
		return nil
	}
	bucket := translationsByHash[translationHash(b[i:])]
	for k := range bucket {
		t := &bucket[k]
		end := i + len(t.name)
		endsWord := wordClass[at(b, end)] == wordNone || wideAt(b, end) != 0
		if endsWord && hasPrefixAt(b, i, t.name) && !hasPrefixAt(b, i, postgresDetail) {
			return t
		}
	}
	return nil
}

// levelAt returns the level whose name, in any language, begins at b[i], and the index after that name.
func levelAt(b []byte, i int) (level Level, kind spelling, end int) {
	if t := translationAt(b, i); t != nil {
		return t.level, t.kind, i + len(t.name)
	}
	end = i + lettersAt(b, i)
	if isDigit(at(b, end)) { // DEBUG1
		end++
	}
	level, kind = lookUpLevel(b[i:end])
	return level, kind, end
}
