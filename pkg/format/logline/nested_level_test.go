package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANestedDebugLevelCountsUnlessItIsBesideTheRequest(t *testing.T) {
	const request, debug = `"method":"GET","path":"/cart","status":200`, `"level":"debug","msg":"retry after error"`
	assert.Equal(t, Debug, DefaultDetector.OfLine([]byte(`{"stream":"stdout","json":{`+debug+`,`+request+`}}`)))
	assert.NotEqual(t, Debug, DefaultDetector.OfLine([]byte(`{`+request+`,"input":{`+debug+`}}`)))
	assert.NotEqual(t, Debug, DefaultDetector.OfLine([]byte(`{"input":{`+debug+`,`+request+`},`+request+`}`)))
}
