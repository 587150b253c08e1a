// The lines and the page of these tests. All times are fixed, and years ago.
import { nano, newPage, push } from '../browser.mjs';

export const noon = Date.UTC(2021, 4, 6, 12);
export const hour = { from: noon - 1800e3, to: noon + 1800e3 };
export const message = 'the order could not be placed because the warehouse did not confirm the reservation in time';

const order = (i) =>
  JSON.stringify({ msg: message, shop: i ? 'north' : 'south', took_ms: i ? 10 : 900, error: 'connection refused' });
await push(
  { service_name: 'orders' },
  [0, 1, 2].map((i) => [nano(noon + i * 1e3), order(i)]),
);

export const page = await newPage({ timezoneId: 'UTC' });
export const button = (name) => page.getByRole('button', { name, exact: true });

// showing waits until the elements of a selector have these texts.
export const showing = (selector, texts) =>
  page.waitForFunction(
    ([all, want]) => [...document.querySelectorAll(all)].map((el) => el.textContent).join() === want,
    [selector, texts.join()],
  );
