// Which wildcard of a pattern a word of a line belongs to.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { wildcardAt } = await source('explore/wildcards.ts');
const kinds = ['for <_> from <_>', 'for invalid user <_> from <_>', '<_> <_> bytes', 'GET /a/<_>'].map((message) => ({
  message,
  services: [],
  wildcards: ['first', 'second'],
}));

test('an error of the journal has the pattern of errors, although its stored level is info', () => {
  const meta = { structuredMetadata: { detected_level: 'info' }, meaning: { level: 'error' } };
  const errors = kinds.map((kind) => ({ ...kind, level: 'error' }));
  assert.equal(wildcardAt(errors, { labels: {}, meta }, 'for ann from x', 4, 7)?.[1], 'first');
});

test('a word belongs to a wildcard of the narrowest pattern, unless it is a literal or part of the header', () => {
  for (const [line, want] of [
    ['08:00 gate: for ann from x y', { gate: '', for: '', ann: 'first', x: 'second', y: 'second' }],
    ['08:00 gate: for invalid user ann from x\n\tat z', { invalid: '', ann: 'first', x: 'second', z: '' }],
    ['08:00 gate: sent 12 bytes', { gate: '', sent: 'first', 12: 'second', bytes: '' }],
    ['host "GET /a/7 HTTP/1.1" 200', { host: '', '/a/7': 'first', 200: '' }],
  ]) {
    for (const [word, wildcard] of Object.entries(want)) {
      const at = line.indexOf(word);
      assert.equal(wildcardAt(kinds, { labels: {}, meta: {} }, line, at, at + word.length)?.[1] ?? '', wildcard, word);
    }
  }
});
