package search

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func (s *store) assertFinds(t *testing.T, linesOf map[string]string) {
	t.Helper()
	for text, want := range linesOf {
		assert.Equal(t, want, fmt.Sprint(s.find(s.translate(text).LogQL)), text)
	}
}

func TestArrayAttributes(t *testing.T) {
	for _, opts := range storages {
		s, cart := newStore(t, opts), serviceStream("cart")
		s.add(cart, "loaded", "items", `[{"sku":"TEA-1","qty":2},{"sku":"MUG"}]`, "tags", `["web","gift"]`)
		s.add(cart, "loaded", "items", `[{"sku":"TEA-10","qty":9}]`, "tags", `["gifts","a \"b\"",17]`)
		s.add(cart, `{"items":{"sku":"CUP"}}`, "items", "[]", "tags", "[gift]")
		s.assertFinds(t, map[string]string{
			`tags:gift`:                 "[0]",
			`-tags:gift`:                "[1 2]",
			`tags:gift*`:                "[0 1]",
			`tags:17.0`:                 "[1]",
			`tags:"a \"b\""`:            "[1]",
			`tags:"[\"web\",\"gift\"]"`: "[0]",
			`tags:"[gift]"`:             "[2]",
			`items.sku:TEA-1`:           "[0]",
			`items.sku:(MUG OR CUP)`:    "[0 2]",
			`items.qty>5`:               "[1]",
			`items.qty:*`:               "[0 1]",
		})
	}
}

func TestConventionsOutrankSuffixes(t *testing.T) {
	for _, opts := range storages {
		s, web := newStore(t, opts), serviceStream("web")
		s.add(web, "served", "cache_method", "PUT", "cache_status", "404", "db_duration_ms", "3",
			"http_request_method", "GET", "http_response_status_code", "502", "http_route", "/cart/:id",
			"http_server_request_duration", "0.7", "process_executable_path", "/usr/bin/node", "url_path", "/cart/7")
		s.add(web, "served", "code_file_path", "/app/main.go", "http_request_method", "GET",
			"http_response_status_code", "200", "process_executable_path", "/usr/bin/node")
		s.add(web, `{"method":"POST","status":200,"log":{"file":{"path":"/var/log/a"}},"url":{"path":"/cart/7"}}`)
		s.assertFinds(t, map[string]string{
			`path:/cart/7`:   "[0 2]",
			`path:*`:         "[0 2]",
			`status:502`:     "[0]",
			`method:GET`:     "[0 1]",
			`duration>500ms`: "[0]",
		})
	}
}

func TestLevelsThatShippersCopy(t *testing.T) {
	for _, opts := range storages {
		s := newStore(t, opts)
		for _, entry := range [][2]string{
			{"50", "failed"},
			{"E", "failed"},
			{"\x1b[1m\x1b[31merror\x1b[39m", "failed"},
			{"40", "ERROR:root:failed"},
			{"3", `{"short_message":"failed","level":3}`},
			{"40", `{"level":40,"msg":"no error"}`},
			{"30", `{"level":30,"msg":"no error"}`},
			{"I", "no error"},
			{"3", "Failed to start backup.service"},
			{"8", "eighth floor"},
		} {
			s.add(serviceStream("a", "level", entry[0]), entry[1], detectedLevel, entry[0])
		}
		s.assertFinds(t, map[string]string{
			`level>=error`:  "[0 1 2 3 4 8]",
			`level:warn`:    "[5]",
			`level<warn`:    "[6 7]",
			`level:unknown`: "[9]",
			`level:40`:      "[3 5]",
		})
	}
}
