// Package textenc decodes text files with a byte-order mark, or in UTF-16. It also detects causes of syntax errors that a
// parser does not report: the text is in a Windows code page, it has a Markdown code fence around it, or it has no-break
// spaces from a web page.
package textenc
