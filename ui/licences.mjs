// Writes src/licences.txt from the licence files of the packages that the page bundles. make ui runs it.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** These tools add small helpers of their own to the bundle. */
const bundlers = ['node_modules/vite', 'node_modules/rolldown'];

/** @type {(path: string) => URL} */
const inUI = (path) => new URL(path, import.meta.url);

/** @type {(path: string) => string} */
const read = (path) => readFileSync(inUI(path), 'utf8').replaceAll('\r', '');

/** @type {(directory: string) => string} */
function noticeOf(directory) {
  const files = readdirSync(inUI(directory)).filter((name) => /^(licen[cs]e|notice|copying)/i.test(name));
  if (files.length > 0) {
    // Vite's file goes on with the dependencies of the tool, which are not in the page.
    const texts = files.sort().map((name) => read(`${directory}/${name}`).split('# Licenses of bundled')[0].trim());
    return texts.join('\n\n');
  }

  const { license, author } = JSON.parse(read(`${directory}/package.json`));
  if (license !== 'Apache-2.0') throw new Error(`${directory} has no licence file for its licence ${license}`);
  return `By ${author.name ?? author}, under the Apache License, Version 2.0. The file LICENSE of logstore has its text.`;
}

/** @returns {string} the notices of all bundled packages. Packages with the same notice share it. */
export function licences() {
  /** @type {Map<string, string>} */
  const headings = new Map();
  for (const [directory, { dev, version }] of Object.entries(JSON.parse(read('package-lock.json')).packages)) {
    if (directory === '' || (dev && !bundlers.includes(directory))) continue;
    const notice = noticeOf(directory);
    const name = directory.split('node_modules/').at(-1);
    headings.set(notice, `${headings.get(notice) ?? ''}==== ${name} ${version}\n`);
  }

  const head = 'The web page of logstore has these npm packages. Its fonts have fewer weights and no ligatures.\n';
  return [head, ...[...headings].map(([notice, heading]) => `${heading}\n${notice}\n`)].join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeFileSync(inUI('src/licences.txt'), licences());
