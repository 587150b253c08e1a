// A long list of lines, by wheel and by keyboard. The lines come from no store: 100,000 take long to write.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page, search, shot, written } from '../lines.mjs';

const many = process.env.LOGSTORE_SOAK ? 100000 : 10000;

// answer gives the page these lines for every query for lines, until the test ends. Their number comes when counted is fulfilled.
// It must agree with the lines: a histogram without lines leaves the page, and the list then moves up.
async function answer(t, lines, counted) {
  t.after(() => page.unrouteAll({ behavior: 'wait' }));
  const values = lines.map((l, i) => [`${1790000000000 + i}000000`, l].flat());
  const body = (resultType, result) => JSON.stringify({ status: 'success', data: { resultType, result, stats: {} } });
  await page.unrouteAll();
  await page.route('**/query_range?*', async (r) => {
    const asked = new URL(r.request().url()).searchParams, contentType = 'application/json';
    if (!asked.get('query').includes('count_over_time')) return r.fulfill({ contentType, body: body('streams', [{ stream: { app: 'x', detected_level: 'info' }, values }]) });
    await counted;
    const last = [Number(BigInt(asked.get('end')) / 1000000n) / 1e3, `${lines.length}`];
    return r.fulfill({ contentType, body: body('matrix', [{ metric: { detected_level: 'info' }, values: [last] }]) });
  });
}

// The frames of a browser on a busy machine say little. What makes them long is how much of the list is in the document, and
// how much of that is made anew for each step.
test('many lines scroll with few rows in the document', async (t) => {
  await answer(t, Array.from({ length: many }, (_, i) => (i % 9 ? `{"level":"info","msg":"request ${i}"}` : `line ${i} ${'long '.repeat(i % 100)}`)));
  await search('{app="x"}', `&limit=${many}`);
  await page.locator('.row').first().waitFor();
  for (const wrap of [false, true]) {
    if (wrap) await page.getByRole('button', { name: 'Wrap' }).click();
    const seen = await page.evaluate(async () => {
      const list = document.querySelector('.virtual');
      const frame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
      let made = 0, rows = 0, empty = 0;
      new MutationObserver((all) => { for (const m of all) for (const n of m.addedNodes) if (n.matches?.('[data-row]')) made++; }).observe(list, { subtree: true, childList: true });
      for (const part of [0, 0.3, 0.9]) {
        list.scrollTop = part * list.scrollHeight;
        await frame(); await frame();
        made = 0; // what a jump makes does not count
        for (let i = 0; i < 10; i++) {
          list.scrollTop += 88;
          await frame();
          rows = Math.max(rows, list.querySelectorAll('[data-row]').length);
          const box = list.getBoundingClientRect();
          if (!document.elementFromPoint(box.left + 200, box.bottom - 30)?.closest('.row')) empty++;
        }
        if (made > 80) return { made, rows, empty, part };
      }
      return { made, rows, empty };
    });
    assert.ok(seen.rows < 90 && seen.made <= 80 && seen.empty === 0, JSON.stringify({ wrap, ...seen }));
  }
  await page.locator('.virtual').evaluate((el) => { el.scrollTop = el.scrollHeight; });
  await page.getByText('line 0 ').waitFor();
  await page.getByRole('button', { name: 'Wrap' }).click();
});

test('what is in sight stays in its place when rows above it turn out higher', async (t) => {
  await answer(t, Array.from({ length: 2000 }, (_, i) => `line ${i}\nsecond\nthird`));
  await search('{app="x"}');
  await page.locator('.row').first().waitFor();
  const moved = await page.evaluate(async () => {
    const list = document.querySelector('.virtual');
    const frame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    list.scrollTop = 20000;
    await frame(); await frame(); await frame();
    const off = [];
    for (let i = 0; i < 10; i++) {
      const box = list.getBoundingClientRect();
      const row = document.elementFromPoint(box.left + 200, box.top + 200).closest('[data-row]');
      const before = row.getBoundingClientRect().top;
      list.scrollTop -= 100;
      await frame(); await frame();
      off.push(Math.round(row.getBoundingClientRect().top - before - 100));
    }
    return off;
  });
  assert.deepEqual(moved, moved.map(() => 0));
  // The same query once more, with newer lines.
  const top = () => page.evaluate(() => { const b = document.querySelector('.virtual').getBoundingClientRect(); const r = document.elementFromPoint(b.left + 200, b.top + 200).closest('[data-row]'); return [r.querySelector('code').textContent, r.getBoundingClientRect().top]; });
  const before = await top();
  let count;
  await answer(t, Array.from({ length: 2100 }, (_, i) => `line ${i}\nsecond\nthird`), new Promise((done) => { count = done; }));
  await page.locator('button.primary').click();
  await page.locator('[aria-setsize="2100"]').first().waitFor();
  await page.getByText('Counting lines…').waitFor();
  const counting = await top();
  count();
  await page.getByRole('group', { name: 'Levels' }).getByText('2,100').waitFor();
  assert.deepEqual({ counting, counted: await top() }, { counting: before, counted: before });
});

test('everything by keyboard', async (t) => {
  await answer(t, Array.from({ length: 3000 }, (_, i) => [`level=info msg="request ${i}" took=${i}ms`, { meaning: { message: `request ${i}`, message_field: 'msg', title: `request ${i}` } }]));
  await search('{app="x"}');
  await page.locator('.row').first().waitFor();
  const focus = () => page.evaluate(() => document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent);
  const press = async (...keys) => { for (const k of keys) await page.keyboard.press(k); };
  const at = (text) => page.waitForFunction((t) => (document.activeElement.getAttribute('aria-label') ?? document.activeElement.textContent).includes(t), text);
  await page.getByLabel('Add a column').focus();
  await press('Tab');
  await at('request 2999');
  assert.match(await focus(), /^info, \d{4}-.*: request 2999/);
  await press('ArrowDown'); await at('request 2998');
  await press('End'); await at('request 0');
  await press('PageUp'); await at('request 3');
  await press('Home'); await at('request 2999');
  await press('ArrowDown'); await at('request 2998');
  // A row with the focus stays there when it is out of sight.
  await page.locator('.virtual').evaluate((el) => { el.scrollTop = 30000; });
  await page.getByText('request 1490').first().waitFor();
  await press('ArrowUp'); await at('request 2999');
  // The line opens beside the list, where the letters go from line to line.
  await press('Enter');
  const line = page.getByRole('complementary', { name: 'Line' });
  await line.getByText('request 2999').first().waitFor();
  await press('j'); await line.getByText('request 2998').first().waitFor();
  await press('k'); await line.getByText('request 2999').first().waitFor();
  await line.locator('.word').first().focus();
  await press('ArrowRight'); await at('2999');
  await press('Enter'); await at('Filter for “2999”');
  await shot('keys');
  await press('Escape'); await at('2999');
  await line.getByTitle('Filter, count or chart').nth(1).focus();
  await press('Enter', 'ArrowDown'); await at('Filter out took');
  await press('Enter');
  await page.waitForURL(/took/);
  assert.equal(await written(), '{app="x"} -took:"2999ms"');
  await press('Escape');
  await line.waitFor({ state: 'detached' });
});
