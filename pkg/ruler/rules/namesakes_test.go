package rules

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// namesakesOf returns a group with a rule for each word, such as shop>1.
func namesakesOf(words string) Group {
	g := Group{Name: "g"}
	for word := range strings.FieldsSeq(words) {
		apps, threshold, _ := strings.Cut(word, ">")
		expr := fmt.Sprintf(`rate({app=~%q}[1m]) > %s`, apps, threshold)
		g.Rules = append(g.Rules, Rule{Alert: "A", Expr: expr, For: Duration(2 * time.Minute)})
	}
	return g
}

func onlyShopFails(_ context.Context, text string, _ time.Time) ([]Sample, error) {
	if !strings.Contains(text, "shop") {
		return nil, nil
	}
	return []Sample{{Labels: labels.FromStrings("app", "shop")}}, nil
}

func firingShop(t *testing.T, words string) *watched {
	w := watch(t, namesakesOf(words), 0)
	w.evaluate(epoch.Add(-3*time.Minute), onlyShopFails)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	require.Len(t, w.changes, 1)
	w.changes = nil
	return w
}

func TestEditsOfNamesakesResolveNoAlert(t *testing.T) {
	for _, c := range []struct {
		before, after string
		// firing is the position of the rule that goes on with the alert.
		firing int
	}{
		{"mail>0 shop>0", "shop>0", 0},
		{"shop>0", "mail>0 shop>0", 1},
		{"mail>0 shop>0", "shop>0 mail>0", 0},
		{"mail>0 shop>0", "mail>1 shop>1", 1},
		{"mail>0 shop>0", "shop>1", 0},
		{"shop>0", "mail>0 shop>1", 1},
		{"shop>0", "mail>0 shop>0<9", 1},
		{"mail>0 shop>0", "a|mail>0 a|shop>0", 1},
		{"mail>0 shop>0", "mail|shop>0", 0},
		{"shop>1 shop>10", "shop>10", 0},
		{"mail|shop>0", "mail>0 shop>5", 1},
		{"shop>0 mail>0", "shop|cart>0 mail>5", 0},
		{"shop>0", "shop|cart>0 mail>0", 0},
		{"shop|cart>0", "cart>0 shop>0", 1},
	} {
		for _, change := range []func(*watched, Group, time.Time){(*watched).edit, (*watched).restart} {
			w := firingShop(t, c.before)
			change(w, namesakesOf(c.after), epoch)
			w.evaluate(epoch, onlyShopFails)
			require.Empty(t, w.changes, c)
			for i, rule := range w.e.Status("").Rules {
				require.Equal(t, i == c.firing, rule.State == "firing", c)
			}
			w.evaluate(epoch.Add(time.Minute), func(context.Context, string, time.Time) ([]Sample, error) {
				return nil, nil
			})
			require.Empty(t, w.firing, "the alert still ends: %v", c)
		}
	}
}

func TestRemovedNamesakeLeavesNoAlertToAnother(t *testing.T) {
	w := firingShop(t, "shop>0 mail>0")
	w.edit(namesakesOf("mail>0"), epoch)
	require.Empty(t, w.firing, "it ends at once")

	w = firingShop(t, "shop>0 mail>0")
	w.restart(namesakesOf("mail>0"), epoch)
	require.Empty(t, *w.e.Status("").Rules[0].Alerts)
}

func TestStateWithoutExpressionsIsFoundByPosition(t *testing.T) {
	const words = "mail>0 shop>0 web>0"
	saved := jsonOf(t, firingShop(t, words).e.Snapshot())
	older := regexp.MustCompile(`,"expr":".*? 0\)"`).ReplaceAllString(saved, "")
	require.NotContains(t, older, "expr")
	require.Contains(t, older, `"key":"true A {} 1"`)

	var s Snapshot
	require.NoError(t, json.Unmarshal([]byte(older), &s))
	e := watch(t, namesakesOf(words), 0).e
	e.Restore(s, epoch)
	for i, rule := range e.Status("").Rules {
		require.Equal(t, i == 1, rule.State == "firing")
	}
}

func TestEditedNamesakeKeepsItsHistory(t *testing.T) {
	for _, after := range []string{"cart|shop>0 mail>0", "mail>0 cart|shop>0", "mail>0 shop>1"} {
		w := firingShop(t, "shop>0")
		w.edit(namesakesOf(after), epoch)
		for _, st := range w.e.rules {
			require.Equal(t, strings.Contains(st.query, "shop"), len(st.history) > 0, after)
		}
	}
}

// Notifications are also sent between the evaluations of two rules.
func TestAlertIsNotResolvedBeforeAllEditedNamesakesHaveRun(t *testing.T) {
	w := firingShop(t, "shop|cart>0")
	w.edit(namesakesOf("cart>0 shop>0"), epoch)
	w.evaluate(epoch, func(ctx context.Context, text string, ts time.Time) ([]Sample, error) {
		w.receive(w.e.Due(ts))
		return onlyShopFails(ctx, text, ts)
	})
	require.Empty(t, w.changes)
}

func TestEditedNamesakeHoldsNoAlertOfARemovedOne(t *testing.T) {
	fails := func(context.Context, string, time.Time) ([]Sample, error) { return nil, errors.New("failed") }
	for _, change := range []func(*watched, Group, time.Time){(*watched).edit, (*watched).restart} {
		for _, query := range []QueryFunc{onlyShopFails, fails} {
			w := firingShop(t, "shop>0 mail>0 shopping>0")
			g := namesakesOf("mail>1")
			g.Rules[0].KeepFiringFor = Duration(time.Hour)
			change(w, g, epoch)
			w.evaluate(epoch, query)
			require.Empty(t, w.firing)
		}
	}
}

func TestAlertOutlastsTwoEditsInARow(t *testing.T) {
	w := firingShop(t, "shop|cart>0")
	w.edit(namesakesOf("cart>0 shop>0"), epoch)
	w.edit(namesakesOf("cart>1 shop>1"), epoch)
	w.evaluate(epoch, onlyShopFails)
	require.Empty(t, w.changes)
}

func TestNamesakesKeepTheirOwnWaits(t *testing.T) {
	group := func(words string) Group {
		g := namesakesOf(words)
		g.Rules[0].For = Duration(time.Hour)
		return g
	}
	onlySlow := func(ctx context.Context, text string, ts time.Time) ([]Sample, error) {
		return onlyShopFails(ctx, strings.Repeat(text, 1-strings.Count(text, "100")), ts)
	}
	w := watch(t, group("shop>1 shop>100"), 0)
	w.evaluate(epoch.Add(-3*time.Minute), onlySlow)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	w.edit(group("shop>2 shop>101"), epoch)
	w.evaluate(epoch, onlyShopFails)
	require.Empty(t, w.firing)
	w.evaluate(epoch.Add(time.Minute), onlyShopFails)
	require.Len(t, w.firing, 1)
	w.evaluate(epoch.Add(2*time.Minute), func(ctx context.Context, text string, ts time.Time) ([]Sample, error) {
		return onlySlow(ctx, strings.Replace(text, "101", "100", 1), ts)
	})
	require.Empty(t, w.firing, "a pending alert holds up no resolution")
}

func TestSharedFilterMakesNoSuccessor(t *testing.T) {
	group := func(exprs ...string) (g Group) {
		for _, expr := range exprs {
			g.Rules = append(g.Rules, Rule{Alert: "A", Expr: "rate(" + expr + "[1m]) > 0"})
		}
		return g
	}
	w := watch(t, group(`{app="shop"} |= "connection refused"`), 0)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	w.edit(group(`{app="shop"} |= "err"`, `{app="mail"} |= "connection refused"`), epoch)
	require.Equal(t, "firing", w.e.Status("").Rules[0].State)

	w = watch(t, group(`{job="all"} |= "shop"`), 0)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	w.edit(group(`{job=~"a.+"} |= "shop"`, `{job="all"} |= "mail"`), epoch)
	require.Equal(t, "firing", w.e.Status("").Rules[0].State, "nor does a shared selector")

	w = watch(t, group(`{app="shop", env="prod"} |= "error"`), 0)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	w.edit(group(`{app="shop", env="prod"} |= "failed"`, `{app="mail", env="prod"} |= "error"`), epoch)
	require.Equal(t, "firing", w.e.Status("").Rules[0].State, "nor a shared filter with a part of the selector")

	w = watch(t, group(`{app="shop", env="prod"} |= "error"`), 0)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	w.edit(group(`{app="shop"} |= "error"`, `{app="shop", env="prod"} |= "error" |= "db"`), epoch)
	require.Equal(t, "firing", w.e.Status("").Rules[0].State, "to lose words is as small an edit as to gain some")
}

func TestRuleAtTheSamePositionIsOfferedTheAlertAmongMany(t *testing.T) {
	var others strings.Builder
	for i := range 2 * maxCandidates {
		fmt.Fprintf(&others, "mail%d>0 ", i)
	}
	w := firingShop(t, "a|b|shop>0 "+others.String())
	w.edit(namesakesOf("shop>1 "+strings.ReplaceAll(others.String(), ">0", ">1")+"a|b|new>1"), epoch)
	w.evaluate(epoch, onlyShopFails)
	require.Empty(t, w.changes)
}

func TestEditOfManyNamesakesCopiesAnAlertOnce(t *testing.T) {
	var others strings.Builder
	for i := range 2 * maxCandidates {
		fmt.Fprintf(&others, "mail%d>0 ", i)
	}
	w := firingShop(t, others.String()+"shop>0")
	w.edit(namesakesOf("shop>1 "+strings.ReplaceAll(others.String(), ">0", ">1")), epoch)
	copies := 0
	for _, st := range w.e.rules {
		copies += len(st.offered)
	}
	require.Equal(t, 1, copies, "for the rule at the former position")
	w.evaluate(epoch, onlyShopFails)
	require.Empty(t, w.changes)
}

func TestManyNamesakesThatDifferOnlyInTheirFilters(t *testing.T) {
	for _, shape := range []string{`{job="all"} |= %q`, `{job=~"[a-z]{4}", app=%q}`} {
		group := func(threshold int, words ...string) (g Group) {
			for i := range 2 * maxCandidates {
				words = append(words, fmt.Sprint("mail", i))
			}
			for _, word := range words {
				expr := fmt.Sprintf("rate(%s[1m]) > %d", fmt.Sprintf(shape, word), threshold)
				g.Rules = append(g.Rules, Rule{Alert: "A", Expr: expr, For: Duration(2 * time.Minute)})
			}
			return g
		}
		w := watch(t, group(0, "shop"), 0)
		w.evaluate(epoch.Add(-3*time.Minute), onlyShopFails)
		w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
		w.edit(group(1, "new", "shop"), epoch)
		w.evaluate(epoch, onlyShopFails)
		require.Equal(t, "firing", w.e.Status("").Rules[1].State, shape)
		require.Len(t, w.changes, 1, shape)
	}
}

// Go 1.26 escapes U+1FAE9 in the labels and the expression of a rule's ID, and Go 1.27 does not.
func TestStateIsFoundWhicheverGoHasQuotedIt(t *testing.T) {
	const rare, escaped = "\U0001fae9", `\\U0001fae9`
	g := namesakesOf("shop|" + rare + ">0")
	g.Rules[0].Alert, g.Rules[0].Labels = "A"+rare, map[string]string{"room": rare}
	w := watch(t, g, 0)
	w.evaluate(epoch.Add(-3*time.Minute), onlyShopFails)
	w.evaluate(epoch.Add(-time.Minute), onlyShopFails)
	saved := jsonOf(t, w.e.Snapshot())
	require.Contains(t, saved, `"key":"true A`+rare+` {room=\"`+escaped+`\"} 0"`)
	require.Contains(t, saved, `shop|`+escaped)

	for _, text := range []string{saved, strings.ReplaceAll(saved, escaped, rare)} {
		var s Snapshot
		require.NoError(t, json.Unmarshal([]byte(text), &s))
		e := watch(t, g, 0).e
		e.Restore(s, epoch)
		require.Equal(t, "firing", e.Status("").Rules[0].State)
	}
}
