import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { moved } = await source('explore/editor/moves.ts');
const { rise } = await source('explore/charts/rise.ts');

const now = Date.UTC(2026, 2, 17, 12);
const ago = (from, to) => ({ from: String(now - from * 60e3), to: String(now - to * 60e3) });

test('a range moves by half its length, and never into the future', () => {
  const lastHour = { from: 'now-1h', to: 'now' };
  assert.deepEqual(moved(lastHour, 'earlier', now), ago(90, 30));
  assert.deepEqual(moved(ago(90, 30), 'later', now), lastHour);
  assert.deepEqual(moved(ago(200, 180), 'later', now), ago(190, 170));
  assert.deepEqual(moved(ago(200, 180), 'out', now), ago(210, 170));
  assert.deepEqual(moved(lastHour, 'out', now), { from: 'now-2h', to: 'now' });
});

test('a much higher rise takes the mark from an earlier one', () => {
  const bars = (...runs) =>
    runs.flatMap(([n, error]) => Array(n).fill(error)).map((error, i) => ({ start: i, end: i + 1, counts: { error } }));
  assert.equal(rise(bars([30, 1], [50, 10], [40, 50])).onset, 80);
  assert.equal(rise(bars([30, 1], [50, 10], [40, 22])).onset, 30);
});
