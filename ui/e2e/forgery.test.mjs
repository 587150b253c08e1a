// What a page of another site can do with the password that the browser keeps for the store. Both are reached over plain HTTP by host name: then
// browsers do not say which page causes a request. UI_URL is the store's address; root, who may do everything, has the password in UI_PASSWORD.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { chromium } from 'playwright-core';

const port = new URL(process.env.UI_URL).port;
const store = `http://store.test:${port}`;
const pages = ['/', '/ring', '/memberlist', '/debug/pprof/', '/ui/'];
let browser, site, context, evil;

before(async () => {
  site = createServer((_, res) => res.writeHead(200, { 'Content-Type': 'text/html' }).end(`<!DOCTYPE html><title>evil</title>
<a href="${store}/ingester/shutdown">win a prize</a>
<form action="${store}/ingester/shutdown" method="POST"><button>win another</button></form>`));
  await new Promise((done) => site.listen(0, '127.0.0.1', done));
  evil = `http://evil.test:${site.address().port}/`;
  const args = ['--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-background-networking', '--host-resolver-rules=MAP *.test 127.0.0.1'];
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args });
  context = await browser.newContext({ httpCredentials: { username: 'root', password: process.env.UI_PASSWORD, origin: store } });
});

after(async () => { await browser?.close(); site?.close(); });

async function visitor(address) {
  const page = await context.newPage();
  page.setDefaultTimeout(60000);
  await page.goto(address);
  return page;
}

// answerOf is the status of the store's answer while something is done, after the browser was asked for the password.
async function answerOf(page, path, doIt) {
  const [res] = await Promise.all([page.waitForResponse((r) => r.url() === store + path && r.status() !== 401), doIt()]);
  return res.status();
}

const isReady = async () => assert.equal((await (await visitor(store + '/ready')).textContent('body')).trim(), 'ready');

test('images of another site change nothing', async () => {
  const page = await visitor(evil);
  await page.evaluate((src) => new Promise((done) => { Object.assign(new Image(), { onload: done, onerror: done, src }); }), store + '/ingester/shutdown');
  await isReady();
});

test('links of another site change nothing', async () => {
  const page = await visitor(evil);
  // 401 would mean that the browser sends no password, 403 that it says which site the link is on.
  assert.equal(await answerOf(page, '/ingester/shutdown', () => page.click('a')), 405);
  assert.match(await page.textContent('body'), /use POST, or a bearer token/);
  await isReady();
});

test('forms of another site change nothing', async () => {
  const page = await visitor(evil);
  assert.equal(await answerOf(page, '/ingester/shutdown', () => page.click('button')), 403);
  await isReady();
});

test('the form of the ring page works', async () => {
  const page = await visitor(store + '/ring');
  // There is a button for each dead member. The store has none, so the request passes the guard and finds no such name.
  await page.evaluate(() => document.querySelector('form').insertAdjacentHTML('beforeend', '<button name="forget" value="gone">Forget</button>'));
  assert.equal(await answerOf(page, '/ring', () => page.click('button')), 404);
  await page.getByText('the cluster has no such member').waitFor();
});

// framed shows pages of the store in a page, and returns the text of each.
async function framed(page) {
  const texts = {};
  for (const path of pages) {
    await page.evaluate((src) => new Promise((done) => {
      const f = document.createElement('iframe');
      f.onload = done;
      f.src = src;
      document.body.append(f);
    }), store + path);
    texts[path] = await page.frames().at(-1).evaluate(() => document.title + document.body.innerText).catch(() => '');
  }
  return texts;
}

test('no page of the store is shown in a frame of another site', async () => {
  const [own, other] = [await framed(await visitor(store + '/')), await framed(await visitor(evil))];
  for (const path of pages) {
    assert.match(own[path], /logstore|Ring Status|memberlist|pprof/, `the store itself may show ${path}`);
    assert.doesNotMatch(other[path], /logstore|Ring Status|memberlist|pprof/, path);
  }
});
