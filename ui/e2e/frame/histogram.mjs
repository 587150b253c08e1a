import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { find, go, nano, push, shot } from '../browser.mjs';
import { page, timezoneId } from './page.mjs';

const minute = 60e3, hour = 60 * minute;
// A range of two hours that begins and ends within a minute: steps are of a minute, the first and the last bar are
// shorter.
const now = Math.floor((Date.now() - 4 * hour) / hour) * hour;
const range = { from: now - 2 * hour + 42345, to: now + 30500 };

before(async () => {
  const lines = [];
  const at = (ms, ns, what) => lines.push([nano(ms, ns), `level=${lines.length % 2 ? 'info' : 'error'} what="${what}"`]);
  // Around the border of two bars, to the nanosecond.
  const border = now - hour;
  for (const [ms, ns] of [[border - 1, 999998], [border - 1, 999999], [border, 0], [border, 0], [border, 1], [border + minute - 1, 999999], [border + minute, 0]]) at(ms, ns, 'near the border');
  // Around the ends of the range, of which the first instant belongs to it and the last one does not.
  for (const [ms, ns] of [[range.from - 1, 999999], [range.from, 0], [range.to - 1, 999999], [range.to, 0]]) at(ms, ns, 'near the end');
  for (let i = 0; i < 200; i++) at(now - 2 * hour + 20 * minute + i * 7919, i, 'between');
  lines.sort((a, b) => (BigInt(a[0]) < BigInt(b[0]) ? -1 : 1));
  await push({ app: 'bars' }, lines);
});

// barsOf waits for the bars of a range.
async function barsOf({ from, to }) {
  await page.waitForFunction(([from, to]) => {
    const all = document.querySelectorAll('.column');
    return all[0]?.dataset.start === from && all[all.length - 1].dataset.end === to;
  }, [String(from), String(to)]);
  return page.locator('.column').evaluateAll((all) => all.map((c) => {
    const plot = c.parentElement.getBoundingClientRect(), own = c.getBoundingClientRect();
    return { start: Number(c.dataset.start), end: Number(c.dataset.end), lines: Number(c.dataset.lines), left: (own.left - plot.left) / plot.width, right: (own.right - plot.left) / plot.width };
  }));
}

const found = (n) => page.locator('.summary').getByText(new RegExp(`^${n} lines? in`)).waitFor();

test('bars stand over their time and have its lines, and zooming into one shows them', async () => {
  await go(page, find('{app="bars"}', range));
  await found(209); // equal lines count once
  const bars = await barsOf(range);
  assert.equal(bars.reduce((n, b) => n + b.lines, 0), 209);
  for (const [i, b] of bars.entries()) {
    if (i > 0) assert.equal(b.start, bars[i - 1].end, 'there is no gap');
    assert.ok(Math.abs(b.left - (b.start - range.from) / (range.to - range.from)) < 0.002, `bar ${i} begins at ${b.left}`);
    assert.ok(Math.abs(b.right - (b.end - range.from) / (range.to - range.from)) < 0.002, `bar ${i} ends at ${b.right}`);
  }
  // What is written below stands over its time, too, in the clocks of the browser.
  const ticks = await page.locator('.ticks span').evaluateAll((all) => all.map((t) => ({ text: t.textContent, at: Number(t.dataset.time), left: (t.getBoundingClientRect().left - t.parentElement.getBoundingClientRect().left) / t.parentElement.clientWidth })));
  assert.ok(ticks.length > 3);
  for (const t of ticks) {
    assert.ok(Math.abs(t.left - (t.at - range.from) / (range.to - range.from)) < 0.002);
    const clock = new Date(t.at).toLocaleTimeString('en-GB', { timeZone: timezoneId, hour: '2-digit', minute: '2-digit' });
    assert.equal(t.text, clock === '00:00' ? new Date(t.at).toLocaleDateString('en-CA', { timeZone: timezoneId }).slice(5) : clock);
  }
  for (const at of [now - hour - minute, now - hour, range.from, range.to]) {
    const i = bars.findIndex((b) => b.start === at || b.end === range.to && at === range.to);
    assert.ok(bars[i].lines > 0, `bar ${i}`);
    await page.locator('.column').nth(i).click();
    await found(bars[i].lines);
    const inside = await barsOf({ from: bars[i].start, to: bars[i].end });
    assert.equal(inside.reduce((n, b) => n + b.lines, 0), bars[i].lines);
    assert.equal(await page.locator('[data-row]').count(), bars[i].lines, 'the list has what the bar has counted');
    await page.goBack();
    await barsOf(range);
  }
  await shot(page, 'histogram');
});

test('a bar is chosen and opened by keyboard', async () => {
  await go(page, find('{app="bars"}', range));
  await barsOf(range);
  const plot = page.getByRole('slider', { name: /histogram/ });
  await plot.focus();
  await page.keyboard.press('End');
  assert.match(await plot.getAttribute('aria-valuetext'), /: (error|info) 1$/);
  await page.keyboard.press('Enter');
  await found(1);
});

test('with timestamps in whole seconds, a bar lists just its lines, also after a reload', async () => {
  const whole = { from: now - 5 * minute, to: now };
  const seconds = Array.from({ length: 303 }, (_, i) => whole.from + (i - 1) * 1e3);
  await push({ app: 'seconds' }, seconds.map((ms) => [nano(ms, 0), `level=info second=${(ms - whole.from) / 1e3}.`]));
  await go(page, find('{app="seconds"}', whole));
  await found(300);
  const bars = await barsOf(whole);
  for (const [i, expected] of [[0, [5, 4, 3, 2, 1, 0]], [1, [10, 9, 8, 7, 6]], [bars.length - 1, [299, 298, 297, 296]]]) {
    assert.equal(bars[i].lines, expected.length);
    await page.locator('.column').nth(i).click();
    await barsOf({ from: bars[i].start, to: bars[i].end });
    await page.reload();
    await found(expected.length);
    const rows = await page.locator('[data-row]').allTextContents();
    assert.deepEqual(rows.map((row) => Number(/second\W*(\d+)\./.exec(row)[1])), expected);
    await page.goBack();
    await barsOf(whole);
  }
});

test('the time picker and "What changed?" take the range of a bar', async () => {
  const at = now - 30 * minute, hourBefore = { from: now - hour, to: now };
  await push({ app: 'cron' }, Array.from({ length: 40 }, (_, i) => [nano(at, 0), `level=error msg="job failed" job=${i}`]));
  await go(page, find('{app="cron"}', hourBefore));
  const bars = await barsOf(hourBefore), i = bars.findIndex((b) => b.lines);
  await page.locator('.column').nth(i).click();
  await barsOf({ from: bars[i].start, to: bars[i].end });
  await page.getByRole('tab', { name: 'What changed?' }).click();
  await page.getByText('All 40 lines').waitFor();
  await page.getByTitle('Time range and time zone').click();
  assert.match(await page.locator('#range-From').inputValue(), /:30$/);
  assert.match(await page.locator('#range-To').inputValue(), /:00$/);
  const range = () => /from=\d+&to=\d+/.exec(page.url())[0], before = range();
  await page.getByRole('button', { name: 'Apply' }).click();
  await page.getByRole('dialog', { name: 'Time range' }).waitFor({ state: 'hidden' });
  assert.equal(range(), before);
});

test('a steady stream in whole seconds has even bars in a short range', async () => {
  const short = { from: now - 4 * minute, to: now - 3 * minute };
  await go(page, find('{app="seconds"}', short));
  await found(60);
  assert.deepEqual((await barsOf(short)).map((b) => b.lines), Array(60).fill(1));
});
