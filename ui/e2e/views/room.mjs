import { test } from 'node:test';
import { click, find, open } from '../browser.mjs';
import { button, hour, page } from './store.mjs';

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
