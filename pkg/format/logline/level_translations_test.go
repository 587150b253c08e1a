package logline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// assertLevels requires a level of each name, in each format. The messages have a word that would mislead.
func assertLevels(t *testing.T, formats []string, names map[Level]string) {
	t.Helper()
	for want, list := range names {
		for name := range strings.SplitSeq(list, ",") {
			for _, format := range formats {
				line := fmt.Sprintf(format, name)
				assert.Equal(t, want.String(), levelOfLine(line).String(), line)
			}
		}
	}
}

func TestLevelsOfJava(t *testing.T) {
	formats := []string{
		"20-Dec-2025 10:40:09.342 %s [main] a.b.Shop.run no critical page",
		"Dec 20 10:40:09 web1 tomcat[812]: %s: no critical page",
		"%s: no critical page",
		"2025-12-20 10:40:09 a.b.Shop run\n%s: no critical page",
		"12月 20, 2025 7:42:24 下午 a.b.Shop run\r\n%s: no critical page",
		"déc. 20, 2025 7:42:24 PM a.b.Shop\n%s: no critical page",
		`{"level":"%s","msg":"no critical page"}`,
	}
	assertLevels(t, formats, map[Level]string{
		Error: "SEVERE,SCHWERWIEGEND,Schwerwiegend,GRAVE,重大,심각,ALLVARLIG,严重,嚴重",
		Warn:  "WARNUNG,ADVERTENCIA,AVERTISSEMENT,AVVERTENZA,警告,경고,ADVERTÊNCIA,VARNING",
		Info:  "INFORMATION,INFORMACIÓN,INFOS,INFORMAZIONI,情報,정보,INFORMAÇÕES,信息,資訊",
		Debug: "KONFIG,CONFIGURAÇÃO,配置,PRÉCIS,普通,FIN",
		Trace: "AM FEINSTEN,MUY DETALLADO,LE PLUS PRÉCIS,O MAIS DETALHADO,가장 미세,非常详细",
	})
}

func TestLevelsOfPostgres(t *testing.T) {
	formats := []string{
		"2025-12-20 17:38:30.397 UTC [1351] %s:  no critical page",
		"2025-12-20 17:38:30 MSK [1351]: [3-1] user=ann,db=shop,app=psql %s:  no critical page",
		"2025-12-20 17:38:30 UTC:192.0.2.7(5432):ann@shop:[7]:%s:  no critical page",
		"Dec 20 10:40:09 db1 postgres[812]: [3-1] %s:  no critical page",
		"%s:  no critical page",
		`2025-12-20 17:38:30.397 UTC,"ann","shop",7,"[local]",6.5,1,"SELECT",,3/1,0,%s,42P01,"no critical page",,`,
		`{"error_severity":"%s","message":"no critical page"}`,
	}
	assertLevels(t, formats, map[Level]string{
		Fatal:  "ВАЖНО,ПАНИКА,FATALE,KATASTROFALNY,ÖLÜMCÜL,치명적오류,손상,致命错误,嚴重錯誤",
		Error:  "FEHLER,ERREUR,ERRORE,FEL,BŁĄD,HATA,ERRO,ОШИБКА,ПОМИЛКА,შეცდომა,오류,错误,錯誤",
		Warn:   "WARNUNG,ATTENTION,OSTRZEŻENIE,ПРЕДУПРЕЖДЕНИЕ",
		Notice: "HINWEIS,NOT,ЗАМЕЧАНИЕ,注意",
		Info:   "LOG,LOGG,СООБЩЕНИЕ,로그,日志",
		Debug:  "ОТЛАДКА,调试",
	})
}

func TestTranslatedLevelsOfOtherLoggers(t *testing.T) {
	formats := []string{
		"[%s] no critical page",
		"[2025-12-20T10:40:09.342+0100] [Payara 6] [%s] [] [a.b.Shop] no critical page",
		"2025-12-20 10:40:09 %s no critical page",
		"2025-12-20 10:40:09 【%s】no critical page",
		"%s：no critical page",
		"n=1 level=%s msg=critical",
	}
	assertLevels(t, formats, map[Level]string{Error: "错误,エラー,ОШИБКА,GRAVE,ERROR", Info: "信息"})
}

func TestTranslationsThatAreWords(t *testing.T) {
	for _, line := range []string{
		"2025-12-20 10:40:09 错误率正常",
		"2025-12-20 10:40:09 没有错误",
		"2025-12-20 10:40:09 [配置] 已加载",
		"2025-12-20 10:40:09 Fehler wurden nicht gefunden",
		"2025-12-20 10:40:09 NOT FOUND",
		"2025-12-20 10:40:09 FIN sent",
		"2025-12-20 17:38:30.397 JST [1351] 詳細:  キーはすでに存在します",
		"오류 없음",
		"ВАЖНО: обновите клиент",
		"Attention: doors close",
		"rien de GRAVE: tout va bien",
		"the list\nGRAVE: a place",
	} {
		assert.Equal(t, "unknown", levelOfLine(line).String(), line)
	}
	require.Equal(t, "grave", string(Parse([]byte("Mar 14 08:15:01 grave cron[7]: ran")).Host))
}

func TestMessageAfterTranslatedLevel(t *testing.T) {
	for _, line := range []string{
		"20-Dec-2025 10:40:09.342 严重 [main] 无法部署",
		"12月 20, 2025 7:42:24 下午 a.b.Shop run\n严重: 无法部署",
		"2025-12-20 17:38:30.397 UTC [1351] 错误:  无法部署",
		"错误：无法部署",
	} {
		assert.Equal(t, "无法部署", string(Parse([]byte(line)).Message), line)
		for n := range len(line) {
			checkLine(t, []byte(line)[:n:n])
		}
	}
}

// TestTranslationsAreDistinct requires that no name hides an English one, or another translation.
func TestTranslationsAreDistinct(t *testing.T) {
	for _, bucket := range translationsByHash {
		for _, name := range bucket {
			english, _ := lookUpLevel([]byte(name.name))
			assert.Equal(t, NoLevel, english, name.name)
			assert.Equal(t, name, *translationAt([]byte(name.name), 0))
		}
	}
}
