// Functions of the page that need no page, for tests.
import { fileURLToPath } from 'node:url';
import { runnerImport } from 'vite';

// What modules ask of the browser when they are loaded.
globalThis.location ??= { origin: 'http://logs', pathname: '/ui/', hash: '' };
globalThis.localStorage ??= { getItem: () => null };
globalThis.sessionStorage ??= { getItem: () => null };

const root = fileURLToPath(new URL('../src/', import.meta.url));
export const source = async (file) => (await runnerImport(root + file, { configFile: false, logLevel: 'error' })).module;
