// What tests of the page share: one browser, the store at UI_URL and ways to fill it. CHROMIUM is the browser, unless FIREFOX names one. SHOTS,
// if set, is a folder for screenshots. UI_DIST, if set, has the page's files, instead of those that are in the store's
// binary. UI_DELAY_MS, if set, delays each answer by a random time up to it, which shows tests that rely on the order of answers.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { chromium, firefox } from 'playwright-core';
import { watchRows } from './overlap.mjs';

export const store = process.env.UI_URL;
const flags = ['--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'];
export const isFirefox = !!process.env.FIREFOX;
// This channel drives a Firefox of the system by WebDriver BiDi.
const browser = isFirefox ? await firefox.launch({ channel: 'moz-firefox', executablePath: process.env.FIREFOX }) : await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell', args: flags });
if (isFirefox) {
  // Playwright sets the colour scheme of each context by a command that Firefox ESR does not have. No test needs it there.
  const session = browser._connection.toImpl(browser)._browserSession, send = session.send.bind(session);
  session.send = (method, params) => (method === 'emulation.setMediaFeaturesOverride' ? Promise.resolve({}) : send(method, params));
}
const faults = [];

after(async () => {
  await browser.close();
  assert.deepEqual(faults, [], 'the page failed');
});

// newPage is a visitor of its own, with its own settings. It asks for reduced motion: without a graphics card an animation costs
// CPU time for as long as the page waits, so a busy machine would get ever busier.
export async function newPage(options = {}) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce', ...options });
  await context.addInitScript(watchRows);
  if (process.env.UI_DIST) {
    await context.route(`${store}/ui/**`, (r) => r.fulfill({ path: `${process.env.UI_DIST}/${new URL(r.request().url()).pathname.replace(/^\/ui\//, '') || 'index.html'}` }));
  }
  if (process.env.UI_DELAY_MS) {
    await context.addInitScript((most) => {
      const send = fetch, wait = setTimeout;
      window.fetch = async (url, init) => {
        const answer = await send(url, init);
        await new Promise((done) => wait(done, most * Math.random() ** 3));
        init?.signal?.throwIfAborted();
        return answer;
      };
    }, Number(process.env.UI_DELAY_MS));
  }
  const page = await context.newPage();
  page.setDefaultTimeout(Number(process.env.UI_TIMEOUT_MS ?? 60000));
  // Firefox reports a websocket that cannot connect as an error of the page.
  page.on('pageerror', (e) => { if (!/^Firefox can.t establish a connection/.test(e.message)) faults.push(e.message); });
  return page;
}

// open shows a place of the page, such as "explore?q=...", as if nobody had been there before.
export async function open(page, place) {
  await page.goto('about:blank');
  await page.goto(`${store}/ui/#/${place}`);
}

// go follows a link within the page. What was there before may stay for a moment.
export const go = (page, place) => page.evaluate((to) => { location.hash = `/${to}`; }, place);

// click needs no position, so an answer that moves the element at that moment cannot make it miss.
export const click = async (locator) => { await locator.waitFor(); await locator.dispatchEvent('click'); };

// complete types some keys into the editor, and takes the first completion with Tab. While the next list is on its way,
// the former one stays in sight, and Tab waits. Further keys would then cancel it.
export async function complete(page, keys, option) {
  const text = () => page.locator('.cm-content').textContent();
  await page.keyboard.type(keys);
  const labels = page.locator('.cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled) .cm-completionLabel');
  await labels.first().and(page.getByText(option, { exact: true })).waitFor();
  const before = await text();
  await page.keyboard.press('Tab');
  await page.waitForFunction((old) => document.querySelector('.cm-content').textContent !== old, before);
}

export const find = (query, params = {}) => `explore?${new URLSearchParams({ q: query, ...params })}`;

export const shot = async (page, name) => { if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${name}.png` }); };

// nano writes milliseconds and nanoseconds as the API has them.
export const nano = (ms, ns = 0) => String(BigInt(ms) * 1000000n + BigInt(ns));

// stepStart returns the start of the step that has a time, in milliseconds. A test that counts by steps takes its times
// from here, so that its lines fall into the same steps in every run.
export const stepStart = (step, time = Date.now()) => Math.floor(time / step) * step;

// push sends lines, each a time in nanoseconds and a text, as one stream.
export async function push(stream, values, headers = {}) {
  const res = await fetch(store + '/loki/api/v1/push', { method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify({ streams: [{ stream, values }] }) });
  assert.equal(res.status, 204, await res.text());
}
