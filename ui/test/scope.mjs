import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { inScope, scopeMatchers } = await source('home/scope.ts');

test('a scope is a selector or its short form', () => {
  assert.deepEqual(scopeMatchers('{a="x, y", b=~`\\d}`}'), ['a="x, y"', 'b=~`\\d}`']);
  assert.deepEqual(scopeMatchers('env:prod,zone!=eu-1'), ['env="prod"', 'zone!="eu-1"']);
  assert.deepEqual(scopeMatchers('{}'), []);
});

test('a scope narrows searches and each selector of LogQL', () => {
  for (const [query, want] of [
    ['a OR b', '{env="p"} a OR b'],
    ['{app="}"} timeout', '{app="}", env="p"} timeout'],
    ['{env="p"} timeout', '{env="p"} timeout'],
    ['{env="q"} |= "{a=1}"', '{env="q", env="p"} |= "{a=1}"'],
    [
      'rate({a="b"}[$__step]) / rate({a="c"}[$__step])',
      'rate({a="b", env="p"}[$__step]) / rate({a="c", env="p"}[$__step])',
    ],
  ])
    assert.equal(inScope(query, ['env="p"']), want);
});

test('the context of a line ignores the label retention, unless it is the only one', async () => {
  const { streamSelector } = await source('explore/lines/scopes.ts');
  assert.equal(streamSelector({ labels: { app: 'shop', pod: 'a', retention: 'long' } }), '{app="shop", pod="a"}');
  assert.equal(streamSelector({ labels: { retention: 'long' } }), '{retention="long"}');
});
