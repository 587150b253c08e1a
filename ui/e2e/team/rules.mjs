// Alert rules are made, replaced and edited, and no other rule is lost on the way.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { look } from '../axe.mjs';
import { find, open, store } from '../browser.mjs';
import { asAnn, signIn } from './users.mjs';

const page = await signIn('ann');
const form = page.locator('.sidepanel');
const button = (name) => page.getByRole('button', { name, exact: true });
const field = (name) => form.getByLabel(name, { exact: true });
const threshold = form.getByLabel(/^Threshold/);

const api = (path, init) => fetch(`${store}/loki/api/v1/rules${path}`, { headers: asAnn, ...init });
async function setGroup(namespace, group) {
  const answer = await api(`/${namespace}`, { method: 'POST', body: JSON.stringify(group) });
  assert.equal(answer.status, 202, await answer.text());
}
const stored = async (namespace) => (await (await api(`/${namespace}?format=json`)).json()).rules.map((r) => r.rule);

async function newAlert(query) {
  await open(page, find(query));
  await page.locator('.summary, .uplot').first().waitFor();
  await button('Save or share').click();
  await page.getByRole('button', { name: 'Create alert' }).click();
  await form.getByText(/^It would/).waitFor();
}

async function save(name) {
  await button(name).click();
  await form.getByText(/^Saved/).waitFor();
}

test('a second alert gets a name of its own, and replaces another one only if asked to', async () => {
  const failed = '{service_name="orders"} | json | status>=500';
  await newAlert(failed);
  await form.getByText('Threshold (lines in 5m)').waitFor();
  for (const [width, height] of [
    [390, 844],
    [1440, 900],
  ]) {
    await page.setViewportSize({ width, height });
    const reachable = await button('Save rule').evaluate((el) => {
      const box = el.getBoundingClientRect();
      return document.elementFromPoint(box.left + box.width / 2, box.bottom - 2) === el;
    });
    assert.ok(reachable, `the button is in sight at ${width}`);
  }
  await save('Save rule');
  await newAlert(failed);
  await form.locator('textarea').fill('service:orders status:5xx');
  await field('Window').fill('15m');
  await form.getByText('Threshold (lines in 15m)').waitFor();
  await threshold.fill('7');
  await save('Save rule');
  assert.deepEqual(
    (await stored('alerts')).map((r) => r.alert),
    ['OrdersStatus5xx', 'OrdersStatus5xx_2'],
  );

  await field('Name').fill('OrdersStatus5xx');
  await form.getByText('A rule named OrdersStatus5xx already exists.').waitFor();
  assert.deepEqual(await look(page, 'alert-replace'), []);
  await save('Replace rule');
  assert.deepEqual(
    (await stored('alerts')).map((r) => r.expr.slice(-3)),
    ['> 7', '> 7'],
  );
});

test('a rule that a colleague has saved in the meantime stays', async () => {
  await field('Name').fill('Late');
  const rules = [
    { alert: 'Late', expr: 'vector(1)' },
    { alert: 'Beside', expr: 'vector(2)' },
  ];
  await setGroup('alerts', { name: 'Late', rules });
  await button('Save as new').click();
  await form.getByRole('alert').getByText('already exists').waitFor();
  assert.deepEqual((await stored('alerts')).slice(0, 2), rules);
  await save('Replace rule');
  const [late, beside] = await stored('alerts');
  assert.match(late.expr, /status:5xx.*\[15m\].*> 7$/);
  assert.deepEqual(beside, rules[1]);
});

test('a rule is edited and deleted, and the rest of its group stays', async () => {
  const expr = 'sum(rate({service_name="orders"}[2m])) > 5';
  const busy = { alert: 'Busy', expr, for: '2m', labels: { team: 'shop' }, annotations: { runbook: 'call the shop' } };
  const recorded = { record: 'orders:lines', expr: 'vector(1)' };
  await setGroup('shop', { name: 'load', interval: '42s', rules: [busy] });
  await open(page, 'rules');
  await button('Edit Busy').click();
  await form.getByText('Threshold (lines/s over 2m)').waitFor();
  assert.equal(await threshold.inputValue(), '5');
  await setGroup('shop', { name: 'load', interval: '42s', rules: [recorded, { ...busy, keep_firing_for: '1h' }] });
  await button('Save rule').click();
  await form.getByRole('alert').getByText('was changed or deleted in the meantime').waitFor();
  assert.deepEqual(await look(page, 'alert-edit'), []);
  await button('Load latest').click();
  await form.getByRole('alert').waitFor({ state: 'detached' });
  await threshold.fill('8');
  await save('Save rule');
  assert.deepEqual(await stored('shop'), [
    recorded,
    { ...busy, keep_firing_for: '1h', expr: expr.replace('> 5', '> 8') },
  ]);
  await page.keyboard.press('Escape');
  await form.waitFor({ state: 'detached' });

  await open(page, 'rules');
  page.once('dialog', (dialog) => dialog.accept());
  const deleted = page.waitForResponse((r) => r.request().method() === 'PATCH');
  await button('Delete Busy').click();
  await deleted;
  assert.deepEqual(await stored('shop'), [recorded]);
  assert.match(await (await api('/shop/load')).text(), /interval: 42s/);
});

test('a saved rule is corrected, or saved as a new one, with its labels as they are shown', async () => {
  const mine = async () =>
    (await stored('alerts')).filter((r) => r.alert.startsWith('Pay')).map((r) => [r.alert, r.labels]);
  await newAlert('service:orders');
  await field('Name').fill('Paymnets');
  await field('Labels').fill('team="a, b=c", severity=page');
  assert.equal(await field('Severity').inputValue(), 'page');
  await save('Save rule');
  await field('Name').fill('Payments');
  await save('Save changes');
  const first = ['Payments', { severity: 'page', team: 'a, b=c' }];
  assert.deepEqual(await mine(), [first]);

  await field('Severity').selectOption('info');
  assert.ok(await button('Save as new').isDisabled(), 'its name is taken');
  await field('Name').fill('PayLater');
  await save('Save as new');
  assert.deepEqual((await mine()).sort(), [['PayLater', { severity: 'info', team: 'a, b=c' }], first]);
});
