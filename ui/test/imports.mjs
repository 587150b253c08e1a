import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { sourceFiles } from '../source-hash.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const files = sourceFiles(root).filter((file) => file.startsWith('src/'));

// This matches static and dynamic imports, re-exports, and imports of types.
const relativeImport = /\b(?:from|import)\s*\(?\s*['"](\.\.?\/[^'"?]*)/g;

// importsOf returns the files of the page that a file imports.
function importsOf(file) {
  if (!/\.(tsx?|m[jt]s)$/.test(file)) return [];
  const text = readFileSync(posix.join(root, file), 'utf8');
  return [...text.matchAll(relativeImport)].map(([, specifier]) => {
    const path = posix.join(posix.dirname(file), specifier);
    const found = [path, `${path}.ts`, `${path}.tsx`].find((name) => files.includes(name));
    assert.ok(found, `${file} imports ${specifier}, which is no file of the page`);
    return found;
  });
}

test('no module of the page imports itself through others', () => {
  const cycles = [];
  const done = new Set();
  const walk = (file, importers) => {
    if (importers.includes(file)) {
      cycles.push([...importers.slice(importers.indexOf(file)), file].join(' -> '));
    } else if (!done.has(file)) {
      for (const imported of importsOf(file)) walk(imported, [...importers, file]);
      done.add(file);
    }
  };
  for (const file of files) walk(file, []);
  assert.deepEqual(cycles, []);
});
