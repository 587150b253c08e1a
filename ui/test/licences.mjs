import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { licences } from '../licences.mjs';

test('the page has the notices of the packages that it bundles', () => {
  assert.equal(readFileSync(new URL('../src/licences.txt', import.meta.url), 'utf8'), licences(), 'run make ui');
});
