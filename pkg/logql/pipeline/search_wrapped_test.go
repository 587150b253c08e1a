package pipeline

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/format/logline"
)

func TestCatalogueShowsABlockToHaveNoWrapper(t *testing.T) {
	const own, wrapper = `{"level":"info","message":"user=ann"}`, `{"message":"level=info user=ann"}`
	for _, test := range []struct {
		lines []string
		want  logline.Wrapping
	}{
		{[]string{"paid user=ann"}, logline.NeverWraps},
		{[]string{`{"msg":"user=ann","log":{"file":"a"}}`}, logline.NeverWraps},
		{[]string{own, own}, logline.NeverWraps},
		{[]string{own, "starting"}, logline.NeverWraps},
		{[]string{`level=info message="user=ann"`, `level=warn message=a, b`}, logline.NeverWraps},
		{[]string{own, wrapper}, logline.WrapsWithoutLevel},
		{[]string{`level=info user=ann`, `{"message":"a level=info user=ann"}`}, logline.WrapsWithoutLevel},
		{[]string{`{"level":6,"short_message":"user=ann"}`}, logline.AlwaysWraps},
	} {
		b := batchOfLines(test.lines...)
		block := blockWithOutlines(b, outlineVersion, Outlines(b, false).Column)
		assert.Equal(t, test.want, wrappingIn(block), test.lines)
	}
}
