// New patterns on the first page and in "What changed?". The store is empty at first.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { click, nano, newPage, open, push, shot, stepStart } from './browser.mjs';

const minute = 60e3;
const end = stepStart(minute) - 10 * minute;
const start = end - 60 * minute;
const range = `from=${start}&to=${end}`;

// write pushes a line every 10 seconds from a time on.
function write(service_name, from, line) {
  const entries = Array.from({ length: (end - from) / 10e3 }, (_, i) => [nano(from + i * 10e3), line(i)]);
  return push({ service_name }, entries);
}

const name = (i) => '赵钱孙李周吴郑王冯陈'[i % 10] + '伟芳娜敏静磊军'[i % 7];
await write('auth', start - 60 * minute, (i) => `INFO 用户${name(i)}登录成功，来自内网`);
await write('auth', start + 5 * minute, (i) => `WARN 用户${name(i)}登录失败，来自内网`);
await write('cache', start - 60 * minute, () => 'INFO served');
const warnings = ['disk is filling', 'slow peer', 'lease ends soon', 'queue grows', 'clock drifts', 'old client'];
for (const warning of warnings) await write('cache', start + 10 * minute, () => `WARN ${warning}`);
await push({ service_name: 'cache' }, [[nano(end - 5 * minute), 'ERROR out of memory']]);

const page = await newPage();

test('a late error is shown beside earlier and more frequent warnings', async () => {
  await open(page, `services?${range}`);
  await page.getByRole('button', { name: '2 more new patterns' }).waitFor();
  assert.ok((await page.locator('.new li a code').allTextContents()).includes('out of memory'));
  await shot(page, 'new-patterns');
});

test('a pattern without spaces finds its lines', async () => {
  await click(page.locator('.new li a', { hasText: '登录失败' }));
  await page.getByText('330 lines').first().waitFor();
});

test('the comparison names no cause', async () => {
  await open(page, `services?${range}`);
  await click(page.getByRole('button', { name: /^What (else )?changed/ }));
  await page.getByText('but the cause may be elsewhere').waitFor();
});
