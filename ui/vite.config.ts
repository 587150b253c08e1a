import preact from '@preact/preset-vite';
import { defineConfig, type Plugin } from 'vite';
import leanFont from './lean-font.mjs';
import sourceHash from './source-hash.mjs';

// Links to queries are opened the most: their page loads beside the first script, not after it.
const early: Plugin = { name: 'early', transformIndexHtml: { order: 'post', handler: () => [{ tag: 'link', attrs: { rel: 'modulepreload', crossorigin: true, href: './assets/explore.js' }, injectTo: 'head' }] } };

// Several parts of the page share these small modules. As files of their own they would hardly compress.
const shared = [
  'links', 'servicelabels', 'alerts/status', 'usage/report', 'saved/(audit|copy|export|figure|rule|rulestore|testalert)', 'explore/services', 'search/pipes', 'explore/table/rowlines',
  'explore/editor/previews', 'operate/section', 'explore/charts/(bars|bytime|compare|figures|title)', 'explore/fields/(clicks|fieldpick)', 'explore/lines/(download|linepanel|values)',
  // These views are as small, although only one part has each.
  'explore/(dropdialog|droprule|empty|stats)', 'explore/editor/(help|correct)', 'explore/table/piped',
];

// The built files lie where the Go package ui embeds them. Names carry no hash, so that a rebuild of the same source
// changes no file; the server answers with an ETag instead.
export default defineConfig({
  base: './',
  plugins: [preact(), leanFont(), sourceHash(), early],
  build: {
    outDir: '../pkg/api/ui/dist',
    emptyOutDir: true,
    target: 'es2022',
    modulePreload: { polyfill: false },
    cssCodeSplit: false,
    rollupOptions: {
      output: {
        // One file for all that the first paint needs compresses better than nine.
        codeSplitting: { groups: [{ name: 'start', tags: ['$initial'] }, { name: 'shared', test: new RegExp(`/src/(${shared.join('|')})\\.\\w+$`) }] },
        entryFileNames: 'assets/[name].js',
        chunkFileNames: 'assets/[name].js',
        assetFileNames: 'assets/[name][extname]',
      },
    },
  },
  server: { proxy: { '^/(?!ui/|src/|node_modules/|@)': 'http://127.0.0.1:3100' } },
});
