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

test('the commands of a chart have its cut steps, and nothing outside its range', () => {
  const [start, end] = [1700000010000, 1700003610000];
  const asked = (query, answer) =>
    command(query, { from: `${start}`, to: `${end}` }, { start, end, step: 60e3, answer })
      .split(' &&\n')
      .map((line) =>
        line
          .replaceAll('2023-11-14T', '')
          .match(/-(now|from|to)=\S+|\[.*?][^)]*/g)
          .join(' '),
      );
  assert.deepEqual(asked('sum(count_over_time({a="b"}[$__step]))', {}), [
    '-now=22:14:00.000000001Z [30000000001ns] offset 1ns',
    '-from=22:15:00.000Z -to=23:13:00.000Z [60000ms]',
    '-now=23:13:30.000Z [29999999999ns] offset 1ns',
  ]);
  // The chart of a rate has whole steps at both ends.
  assert.deepEqual(asked('sum(rate({a="b"}[$__step]))', { partial: new Map() }), [
    '-now=22:14:30.000Z [60000ms] offset 1ns',
    '-from=22:15:00.000Z -to=23:13:00.000Z [60000ms]',
    '-now=23:13:30.000Z [60000ms] offset 1ns',
  ]);
  assert.deepEqual(asked('sum(rate({a="b"}[5m]))', { partial: new Map() }), [
    '-from=22:14:00.000Z -to=23:13:00.000Z [5m]',
    '-now=23:13:30.000Z [5m]',
  ]);
});

test('a chart of three steps is copied as three instant queries', () => {
  const range = { from: '1700000010000', to: '1700000130000' };
  const shown = { start: +range.from, end: +range.to, step: 60e3, answer: {} };
  assert.equal(command('count_over_time({a="b"}[$__step])', range, shown).match(/instant-query/g).length, 3);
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
