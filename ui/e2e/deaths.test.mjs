// The marks of services whose containers have died. integration/ui has run the watcher on a recorded cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from './axe.mjs';
import { click, newPage, open } from './browser.mjs';

const page = await newPage({ viewport: { width: 1280, height: 900 } });
const mark = (name) => page.getByRole('link', { name });

test('a mark has the count and the last reason, and leads to the last lines of the container', async () => {
  await open(page, 'services');
  await mark('died 4×: OOMKilled').waitFor();
  assert.equal(await mark(/^died /).count(), 6);
  assert.deepEqual(await look(page, 'deaths'), []);

  await click(mark('died 4×: OOMKilled'));
  await page.getByText('loading', { exact: true }).waitFor();
  const text = await page.locator('main').innerText();
  assert.match(text, /exit code 137 \(OOMKilled\).*loading/s);
  assert.doesNotMatch(text, /exit code 1 /);
});

test('the mark of an evicted pod leads to its lines', async () => {
  await open(page, 'services');
  await click(mark('died 1×: Evicted'));
  await page.getByText(/Usage of EmptyDir volume/).waitFor();
});
