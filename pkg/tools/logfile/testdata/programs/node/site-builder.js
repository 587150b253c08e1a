// A build script that uses only the console.
const assert = require('node:assert');
const fs = require('node:fs');
const { sleep, startCrash, withLevel } = require('./notes');

const pages = ['index', 'about', 'pricing', 'contact', 'blog', 'faq', 'terms', 'search'];

class ConfigError extends Error {
  name = 'ConfigError';
}

const crashes = {
  assertion: () => assert.deepStrictEqual({ pages: 8, locales: ['en'] }, { pages: 8, locales: ['en', 'de'] }),
  syntax() {
    fs.writeFileSync('site.config.js', "module.exports = {\n  title: 'Docs'\n  base: '/',\n};\n");
    require('./site.config');
  },
  aggregate: () => Promise.any(['theme.json', 'theme.yaml'].map((name) => fs.promises.readFile(name))),
  config() {
    throw new ConfigError('Invalid configuration:\n - output must be a path\n - base is required\n\nSee the manual.');
  },
  file: () => fs.readdirSync('content'),
};

/** @type {(name: string, report: (error: Error) => void) => void} */
function readOptional(name, report) {
  try {
    fs.readFileSync(name);
  } catch (error) {
    report(error);
  }
}

async function build() {
  readOptional('.cache', (error) => console.debug('DEBUG no cache:', error.stack));
  readOptional('.env', (error) => console.info('INFO using the defaults:', error));
  for (const locale of ['en', 'de', 'fr', 'es']) {
    console.group(`Locale ${locale}`);
    for (const page of pages) {
      if (page === 'terms' && locale !== 'en') console.error(`Error: ${locale}/${page}.md has no title`);
      else console.log(`✓ ${locale}/${page}.html`);
      if (page === 'search') console.warn('warning: the search index is larger than 500 kB');
      if (locale === 'fr') await sleep(80);
    }
    console.groupEnd();
    await sleep(250);
  }
  readOptional('logo.svg', console.error);
  readOptional('icon.svg', console.error);
  console.warn('Continuing without images');
  withLevel('debug', () => console.trace('writing the manifest'));
  console.table(pages.slice(0, 4).map((page) => ({ page, kB: page.length * 3 })));
  console.log(JSON.stringify({ version: 3, entries: pages.slice(0, 3) }, null, 2));
  for (let part = 1; part <= 12; part++) {
    const level = part % 5 ? 'info' : 'error';
    withLevel(level, () => console.log(`level=${level} msg=upload part=${part} status=${part % 5 ? 200 : 503}`));
  }
  console.log();
  console.log('Done.');
}

console.log('\n> site@3.0.0 build\n> node site-builder.js\n');
console.log(new Date(), 'build started');
if (!startCrash(crashes)) build();
