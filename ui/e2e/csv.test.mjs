import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvCell } from '../src/explore/lines/csv.mjs';

test('a cell of a CSV file is text and one cell', () => {
  for (const [value, want] of [
    ['plain', 'plain'], ['a,b', '"a,b"'], ['say "a"', '"say ""a"""'], ['a\nb', '"a\nb"'], ['a\rb', '"a\rb"'],
    ['=1+1', "'=1+1"], ['+cmd', "'+cmd"], ['@SUM(A1)', "'@SUM(A1)"], ['-2+3|x', "'-2+3|x"], ['\tx', "'\tx"], ['\rx', '"\'\rx"'],
    ['=HYPERLINK("http://x","y")', '"\'=HYPERLINK(""http://x"",""y"")"'], ['-12.5', '-12.5'],
    ['\n=1+1', '"\'\n=1+1"'], ['  =1+1', "'  =1+1"], ['\u00a0@x', "'\u00a0@x"], ['＝1+1', "'＝1+1"], ['＋1', "'＋1"], ['－1', "'－1"], ['＠x', "'＠x"], ['+3e5', '+3e5'], ['-', "'-"],
  ]) assert.equal(csvCell(value), want);
});
