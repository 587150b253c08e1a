package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCallSiteOfAClass(t *testing.T) {
	for name, want := range map[string]string{
		"shop.Orders#114":       "shop.Orders#114",
		"com.shop.Orders:114":   "com.shop.Orders:114",
		"db.example.com:5432":   "",
		"DB.EXAMPLE.COM:5432":   "",
		"order#114":             "",
		"shop.Orders#placeItem": "",
	} {
		assert.Equal(t, want, string(Parse([]byte("08:15:01.300 INFO  "+name+" is ready")).CallSite), name)
	}
}
