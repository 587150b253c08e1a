import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { moved } = await source('explore/editor/moves.ts');
const { clockText, spanText } = await source('span.ts');
const { sinceText } = await source('changed/read.ts');
const { overlapProblem } = await source('changed/open.ts');
const { shiftText, versusChoices } = await source('steps.ts');
const { rise } = await source('explore/charts/rise.ts');

const now = Date.UTC(2026, 2, 17, 12);
const [minute, hour, day] = [60e3, 3600e3, 86400e3];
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

test('the store gets the offsets of the zone, and the seconds at which they change', async (t) => {
  const { zoneOffsets } = await source('zone.ts');
  const { TZ } = process.env;
  t.after(() => (TZ ? Object.assign(process.env, { TZ }) : delete process.env.TZ));
  process.env.TZ = 'Europe/Berlin';
  const [spring, autumn] = [Date.UTC(2025, 2, 30, 1) / 1e3, Date.UTC(2025, 9, 26, 1) / 1e3];
  assert.equal(zoneOffsets(now - 3600e3, now), `offsets:3600,${spring},7200,${autumn},3600`);
  process.env.TZ = 'Asia/Kathmandu';
  assert.equal(zoneOffsets(now, now), 'offsets:20700');
});

test('a chart of counts or sums names its interval', async () => {
  const { intervalText } = await source('explore/charts/title.ts');
  const lines = 'sum(count_over_time({a="/"}[1h]))';
  for (const [query, want] of [
    [lines, 'per hour'],
    ['sum_over_time({a="b"} | unwrap n [15s]) / 1000', 'per 15 seconds'],
    ['bytes_over_time({a="b"}[100ms])', 'per 100 ms'],
    [`${lines} / ${lines}`, ''],
    ['bytes_rate({a="b"}[1h])', ''],
    ['max_over_time({a="b"} | unwrap n [1h])', ''],
    ['vector(1)', ''],
  ]) {
    assert.equal(intervalText(query), want, query);
  }
});

test('a change has a time that is no more exact than it is known', () => {
  const times = { from: now, to: now + 6 * hour, otherFrom: now - 6 * hour, otherTo: now };
  const text = (change, minutes, compared = times) => sinceText({ change, since: now + minutes * minute }, compared);
  const at = (minutes) => clockText(now + minutes * minute);
  const yesterday = { ...times, otherFrom: now - day, otherTo: times.to - day };
  assert.deepEqual(
    [
      text('more', 48),
      text('more', 0),
      text('silent', 0),
      text('silent', 53),
      text('new', 1),
      text('new', 1, yesterday),
    ],
    [`≈${at(54)}`, `before ${at(12)}`, `before ${at(0)}`, at(53), at(1), `before ${at(1)}`],
  );
});

test('a baseline must not overlap its range', () => {
  const overlaps = ([otherFrom, otherTo]) =>
    !!overlapProblem({ from: 2 * hour, to: 3 * hour, otherFrom: otherFrom * hour, otherTo: otherTo * hour });
  assert.deepEqual(
    [
      [0, 3],
      [0, 2.5],
      [2.5, 4],
      [0, 2],
      [3, 4],
    ].map(overlaps),
    [true, true, true, false, false],
  );
});

test('each comparison is offered once, and in minutes or hours', () => {
  const before = (length) => ({ start: now - length, end: now });
  assert.deepEqual(
    [hour, day, 7 * day].map((length) => versusChoices(before(length))),
    [['', 'yesterday', 'week'], ['', 'week'], ['']],
  );
  assert.deepEqual(versusChoices(before(7 * day), 'week'), ['week']);
  assert.deepEqual(
    [3, 7].map((days) => shiftText('yesterday', before(days * day))),
    ['the same time 3 days ago', 'the same time a week ago'],
  );
  assert.deepEqual([45e3, 90e3, 565e3, 565 * minute, 90 * minute].map(spanText), [
    '45 seconds',
    '90 seconds',
    '9.4 minutes',
    '9.4 hours',
    '90 minutes',
  ]);
});
