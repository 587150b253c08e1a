package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIsFrame(t *testing.T) {
	for _, line := range []string{
		"\tat a.Shop.run(Shop.java:7) ~[shop.jar:1]",
		"\t... 12 common frames omitted",
		"   at Shop.Cart.Pay(Int32 id) in /a/Cart.cs:line 5",
		"    at async pay (/app/a.js:3:8) {",
		"    at node:internal/main:28:49",
		"    at JSON.parse (<anonymous>)",
		`  File "a.py", line 3, in <module>`,
		"\t/app/main.go:5 +0x2c",
		"goroutine 1 [running]:",
		"   3: core::panicking::panic_fmt",
		"             at ./src/main.rs:4:5",
		"\tfrom app.rb:3:in 'load'",
		"#0 /app/a.php(3): pay()",
	} {
		assert.True(t, IsFrame([]byte(line)), line)
	}
	for _, line := range []string{
		"", " ", "  at 10:30:01", "  at 2025/03/14 10:30:01", "\tat 50 %", "  at step 3 (of 5)", "  at http://db:5432",
		"... 3 more files", "#5 done", "  1: first", `  File "a.csv" is empty`, "\tmain.go:5: unused", "Routes:",
	} {
		assert.False(t, IsFrame([]byte(line)), line)
	}
}
