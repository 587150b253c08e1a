package labelpolicy

import (
	"context"
	"net/url"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

var streams = map[string]labels.Labels{
	"dev":     labels.FromStrings("env", "dev"),
	"prod":    labels.FromStrings("env", "prod"),
	"secret":  labels.FromStrings("env", "prod", "secret", "true"),
	"spaced":  labels.FromStrings("env", "a b"),
	"derived": labels.FromStrings("__aggregated_metric__", "web"),
}

func allowed(p *Policy, id string) []string {
	names := []string{}
	for name, stream := range streams {
		if p.Allows(id, stream) {
			names = append(names, name)
		}
	}
	return names
}

func TestHeader(t *testing.T) {
	form, path := url.QueryEscape, url.PathEscape
	all := []string{"dev", "prod", "secret", "spaced", "derived"}
	for name, c := range map[string]struct{ header, want []string }{
		"none":             {nil, all},
		"one selector":     {[]string{"t:%7Benv%3D%22dev%22%7D"}, []string{"dev"}},
		"another tenant":   {[]string{"u:" + form(`{env="dev"}`)}, all},
		"every tenant":     {[]string{"*:" + form(`{env="dev"}`)}, []string{"dev"}},
		"exclusion":        {[]string{"t:" + form(`{secret!="true"}`)}, []string{"dev", "prod", "spaced"}},
		"space of a form":  {[]string{"t:" + form(`{env!="a b", env!="prod"}`)}, []string{"dev"}},
		"plus of a path":   {[]string{"t:" + path(`{env=~"d.+"}`)}, []string{"dev"}},
		"derived, by name": {[]string{"t:" + form(`{__aggregated_metric__="web"}`)}, []string{"derived"}},
		"tenant label":     {[]string{"*:" + form(`{__tenant_id__="u"}`)}, []string{}},
		"repeated": {
			[]string{"t:" + form(`{env="prod", secret!="true"}`), "t:" + form(`{env="dev"}`)}, []string{"dev", "prod"},
		},
		"commas": {
			[]string{"t:" + path(`{env="prod",secret!="true"}`) + ", t:" + path(`{env="dev"}`)},
			[]string{"dev", "prod"},
		},
	} {
		p, err := ParseHeader(c.header)
		require.NoError(t, err, name)
		require.ElementsMatch(t, c.want, allowed(p, "t"), name)
		sent, err := Parse(p.Text())
		require.NoError(t, err, name)
		require.ElementsMatch(t, c.want, allowed(sent, "t"), name)
		require.Equal(t, p.Text(), sent.Text(), name)
	}
}

func TestHeaderThatCannotBeParsed(t *testing.T) {
	dev := url.QueryEscape(`{env="dev"}`)
	for _, header := range []string{
		"", "t", "t:", dev, ":" + dev, "a|b:" + dev, "t:%zz", "t:" + dev + ",", `t:{a="b",c="d"}`,
		"t:" + url.QueryEscape(`{env=~"("}`), "t:" + url.QueryEscape(`{env="dev"} |= "x"`),
	} {
		_, err := ParseHeader([]string{"t:" + dev, header})
		require.ErrorIs(t, err, ErrInvalid, header)
	}
}

func TestHeaderOnlyNarrows(t *testing.T) {
	user, err := New([]string{`{env="dev"}`, `{env="prod", secret!="true"}`})
	require.NoError(t, err)
	header, err := ParseHeader([]string{"t:" + url.PathEscape(`{env=~"prod|a b"}`)})
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"prod"}, allowed(user.And(header), "t"))
	require.ElementsMatch(t, []string{"dev", "prod"}, allowed(user.And(header), "u"))
}

func TestRestrict(t *testing.T) {
	source := enginetest.New(enginetest.Options{})
	for _, stream := range streams {
		source.Add(stream, model.Entry{Timestamp: 1, Line: "x"})
	}
	src, sel := Restrict(source), logql.Selection{Interval: model.Interval{End: 10}}
	for _, selectors := range [][]string{{`{secret="", env=~"dev|prod"}`}, {`{env="dev"}`, `{env="prod", secret=""}`}} {
		p, err := New(selectors)
		require.NoError(t, err)
		ctx := Inject(tenant.Inject(context.Background(), "t"), p)
		selected, err := src.Select(ctx, sel)
		require.NoError(t, err)
		require.Len(t, selected, 2)
		series, err := src.Series(ctx, sel)
		require.NoError(t, err)
		require.ElementsMatch(t, []labels.Labels{streams["dev"], streams["prod"]}, series)
		names, err := src.LabelNames(ctx, sel)
		require.NoError(t, err)
		require.Equal(t, []string{"env"}, names)
		values, err := src.LabelValues(ctx, "env", sel)
		require.NoError(t, err)
		require.Equal(t, []string{"dev", "prod"}, values)

		_, err = src.LabelNames(Inject(context.Background(), p), sel)
		require.ErrorIs(t, err, tenant.ErrNoOrgID)
	}
}

func TestPushedFileIsHiddenWhereItsReadingsDiffer(t *testing.T) {
	pushed := labels.FromStrings("app", "shop", "pushed_from", "pay-1")
	for selector, want := range map[string]bool{
		`{app="shop", host!="pay-1"}`: false,
		`{host="pay-1"}`:              false,
		`{app="shop", host!="web-1"}`: true,
		`{pushed_from="pay-1"}`:       true,
	} {
		p, err := New([]string{selector})
		require.NoError(t, err)
		require.Equal(t, want, p.Allows("fake", pushed), selector)
	}
}
