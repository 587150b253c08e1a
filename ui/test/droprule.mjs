// The ingest rule for a pattern.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { source } from '../e2e/source.mjs';

const { matchOf, ruleOf } = await source('explore/droprule.ts');
const kind = (message, services = []) => ({ message, services, selection: { rule: `|> "${message}"` } });

test('a drop rule keeps the filters of the query, or is refused', () => {
  const match = (query) => matchOf(query, kind('x'), []);
  assert.equal(match('{a="b",\nc="d"}\n!= "e" | f="g" | json'), '{a="b", c="d"} != "e" | f="g" |> "x"');
  for (const stages of ['| json | f="g"', '| line_format "x"', '| unpack', '| drop f | f=""', '} x']) {
    assert.equal(match(`{a="b"} ${stages}`), null, stages);
  }
});

test('a pattern for which the store proposes no rule gets none', () => {
  assert.equal(matchOf('{a="b"}', { ...kind('x'), selection: { stages: '|> "x"' } }, []), null);
});

test('a drop rule names the service, unless the store may know none', () => {
  const all = [kind('x', ['web']), kind('y', ['unknown_service'])];
  assert.equal(matchOf('{a="b"}', all[0], [all[0]]), '{a="b", service_name="web"} |> "x"');
  assert.equal(matchOf('{a="b"}', all[1], [all[1]]), '{a="b"} |> "y"');
  assert.equal(matchOf('{a="b"}', all[1], all), '{a="b", service_name="unknown_service"} |> "y"');
});

test('a drop rule is YAML', () => {
  const rule = ruleOf(`{a="it's"}`, kind('GET /ä/<_>'), 'a|1');
  const want = ['rules:', '  - name: drop-get-ä', `    match: '{a="it''s"}'`, "    tenants: ['a', '1']"];
  assert.equal(rule, `${want.join('\n')}\n    action: drop\n`);
  assert.match(ruleOf('`\n\x85`', kind(''), 'fake'), /match: "`\\n\\u0085`"\n {4}action/);
});

test('a rule spares the lines of an excluded pattern', () => {
  const kind = { services: [], selection: { rule: '|> "<_>b"' } };
  // A test of the store checks that it writes these stages.
  const examples = JSON.parse(
    readFileSync(new URL('../../pkg/analysis/patterns/testdata/exclusions.json', import.meta.url)),
  );
  assert.ok(examples.length > 0);
  for (const { exclusion, filter } of examples) {
    assert.equal(matchOf(`{app="x"} ${exclusion} | pod="p"`, kind, [kind]), `{app="x"} ${filter} | pod="p" |> "<_>b"`);
  }
});
