import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, find, nano, open, push, shot } from '../browser.mjs';
import { button, hour, noon, page } from './store.mjs';

// readable waits until an element has a width, and neither it nor anything around it cuts its text.
const readable = (selector, width) =>
  page.waitForFunction(
    ([first, least]) => {
      const el = document.querySelector(first);
      if (!el) return false;
      const box = el.getBoundingClientRect();
      const atEnd = document.elementFromPoint(box.right - 2, box.bottom - 4);
      return box.width >= least && el.contains(atEnd) && el.scrollHeight <= el.clientHeight;
    },
    [selector, width],
  );

test('errors and patterns can be read beside an open line, and on a phone', async () => {
  const tab = (name) => click(page.getByRole('tab', { name }));
  await open(page, find('service:orders', hour));
  await click(page.locator('.row').first());
  await readable('.panel .cause', 100);
  await readable('.row .cause', 100);
  await tab('Patterns');
  await readable('.pattern code', 340);

  await click(button('Close'));
  for (const width of [1440, 1120, 390]) {
    await page.setViewportSize({ width, height: 900 });
    await readable('.pattern code', 340);
  }
  await tab('Lines');
  await readable('.stacked .row .cause', 100);
  await page.setViewportSize({ width: 1440, height: 900 });
});

// hiddenTools lists the controls above the lines that are cut or covered.
const hiddenTools = () =>
  page.locator('.results > .tools :is(button, .pick):visible').evaluateAll((all) =>
    all
      .filter((el) => {
        const { left, right, top, height } = el.getBoundingClientRect();
        const onTop = (x) => el.contains(document.elementFromPoint(x, top + height / 2));
        return el.scrollWidth > el.clientWidth || !onTop(left + 2) || !onTop(right - 2);
      })
      .map((el) => el.title || el.textContent),
  );

test('the number of lines and Download are in view beside an open line', async () => {
  // Other tests expect the orders to be the last lines of the store.
  const at = noon - 86400e3;
  for (const [lines, limit, text] of [
    [307, 500, /^307 lines/],
    [12345, 5000, /^5,000 of 12,345 lines/],
  ]) {
    const values = Array.from({ length: lines }, (_, i) => [nano(at + i * 10), `msg=served took=${i}ms`]);
    await push({ service_name: `web-${lines}` }, values);
    await page.setViewportSize({ width: 1440, height: 900 });
    await open(page, find(`service:web-${lines}`, { from: at - 60e3, to: at + 180e3, limit }));
    await page.locator('.summary', { hasText: text }).waitFor();
    await page.getByTitle('Sort by').waitFor();
    await click(page.locator('.row').first());
    await page.locator('.panel .msg').waitFor();
    for (const width of [1440, 1280, 1120, 1024]) {
      await page.setViewportSize({ width, height: 900 });
      // In a narrow window the fields lie over the lines.
      if (width <= 1100 && (await page.locator('.fields').isVisible())) await click(button('Fields'));
      await page.locator('.fields').waitFor({ state: width > 1100 ? 'visible' : 'hidden' });
      await shot(page, `tools-${lines}-${width}`);
      assert.deepEqual(await hiddenTools(), [], `${lines} lines at ${width} pixels`);
      const { height } = await page.locator('.results > .tools').boundingBox();
      if (lines === 307 && width >= 1280) assert.ok(height < 40, 'the bar has one row, so the list has not moved');
    }
  }
  await page.setViewportSize({ width: 1440, height: 900 });
});
