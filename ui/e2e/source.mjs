// Functions of the page that need no page, for tests.
import { fileURLToPath } from 'node:url';
import { createRunnableDevEnvironment, resolveConfig } from 'vite';

// What modules ask of the browser when they are loaded.
globalThis.location ??= { origin: 'http://logs', pathname: '/ui/', hash: '' };
globalThis.localStorage ??= { getItem: () => null };
globalThis.sessionStorage ??= { getItem: () => null };

const root = fileURLToPath(new URL('../src/', import.meta.url));
// All imports share one environment, so that each module is compiled once.
const page = { consumer: 'server', dev: { moduleRunnerTransform: true }, resolve: { external: true, mainFields: [], conditions: ['node'] } };
const config = await resolveConfig({ configFile: false, envDir: false, logLevel: 'error', environments: { page } }, 'serve');
const environment = createRunnableDevEnvironment('page', config, { runnerOptions: { hmr: false }, hot: false });
await environment.init();

export const source = (file) => environment.runner.import(root + file);
