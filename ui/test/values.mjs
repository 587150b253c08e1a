// What the page writes of a value, an ID or a query must mean just that.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { labelTerm } = await source('search/write.ts');
const { withVariables } = await source('logql.ts');
const { command } = await source('saved/export.ts');

test('a value with other spellings is quoted', () => {
  for (const value of ['1.10', '1.1', '3', '1e3', '500ms', '1m30s', '2KiB']) {
    assert.equal(labelTerm('a', value), `a:"${value}"`);
  }
  for (const value of ['10.0.0.1', '1.2.3', '4bf92f', 'v1']) assert.equal(labelTerm('a', value), `a:${value}`);
  assert.equal(labelTerm('status', '502'), 'status:502');
});

test('a variable in a string or a comment is text', () => {
  const query = (range) => `rate({a="$__step"} |= \`$__auto\` != "\\"$__step" # it"s $__step\n[${range}])`;
  assert.equal(withVariables(query('$__interval'), '5s'), query('5s'));
});

test('the command of a chart has its step, and no step that is cut', () => {
  const range = { from: '1700000010000', to: '1700003610000' };
  const text = command('sum(count_over_time({a="b"}[$__step]))', range, { step: 60e3 });
  assert.match(text, / -from=2023-11-14T22:15:00.000Z -to=2023-11-14T23:13:00.000Z -step=60000ms .*\[60000ms]\)\)'$/);
});

test('a command is quoted alike for sh and fish', () => {
  const query = String.raw`"C:\\temp" "it's \\'" a\\`;
  const argument = command(query, { from: 'now-1h', to: 'now' }).replace(/^.*? '/, "'");
  assert.equal(execFileSync('sh', ['-c', `printf %s ${argument}`], { encoding: 'utf8' }), query);
  // Within single quotes, fish has the escapes \\ and \'.
  const inFish = argument.replace(/'((?:\\[\\']|[^'])*)'|\\(.)/g, (_, quoted, escaped) => {
    return escaped ?? quoted.replace(/\\([\\'])/g, '$1');
  });
  assert.equal(inFish, query);
});

test('the lines around an instant include all lines of that instant', async () => {
  const { linesAround } = await source('explore/lines/pages.ts');
  const all = [...'987555555321'].map((ts) => ({ ts }));
  const load = async ({ start, end, direction }, limit) => {
    const within = all.filter(({ ts }) => Number(ts) >= Number(start) && Number(ts) < Number(end));
    return { entries: (direction === 'forward' ? within.toReversed() : within).slice(0, limit), warnings: [] };
  };
  const { entries, left } = await linesAround(load, { start: '0', end: '10', direction: 'backward' }, '5', 2, 2);
  assert.deepEqual([entries.map((e) => e.ts).join(''), left], ['8755555532', true]);
});
