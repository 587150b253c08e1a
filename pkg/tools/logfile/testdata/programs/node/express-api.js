// A user API with Express, morgan and the console.
const express = require('express');
const morgan = require('morgan');
const { sleep, startCrash } = require('./notes');

const users = Array.from({ length: 10 }, (_, id) => ({ id, name: `user${id}`, roles: ['reader', 'editor'] }));
const app = express();
app.use(morgan('combined'), express.json());
app.get('/health', (_req, res) => res.send('ok'));
app.get('/users/:id', (req, res) => res.json({ name: users[req.params.id].name }));
app.post('/login', (req, res) => {
  if (req.body.id % 4 === 0) {
    console.error(`Login failed for user ${req.body.id}`);
    return res.sendStatus(401);
  }
  console.log('session created', { user: users[req.body.id], remember: false });
  res.sendStatus(204);
});
app.get('/avatar', async (_req, res) => {
  try {
    res.send(await query('avatars'));
  } catch (error) {
    console.warn('Using the default avatar:', error);
    res.send('default');
  }
});

/** @param {string} table */
async function query(table) {
  await sleep(2);
  throw Object.assign(new Error(`relation "${table}" does not exist`), { code: '42P01', position: 15 });
}

const crashes = {
  port: () => app.listen(server.address().port, '127.0.0.1'),
  module: () => app.use(require('./routes/admin')),
  undefined: () => app.locals.sessions.clear(),
  json: () => JSON.parse('{\n  "origins": ["*"],\n}'),
  rejection: () => query('sessions'),
};

/** @param {string} base */
async function visit(base) {
  const headers = { 'content-type': 'application/json' };
  process.emitWarning('The option "secure" is deprecated', 'DeprecationWarning');
  for (let id = 1; id <= 11; id++) {
    await Promise.all(
      ['/health', `/users/${id}`, id % 5 ? '/robots.txt' : '/avatar'].map((path) => fetch(base + path)),
    );
    await fetch(`${base}/login`, { method: 'POST', headers, body: id === 7 ? '{id: 7}' : JSON.stringify({ id }) });
    await sleep((id % 4) * 120);
  }
  console.info('Closing the server');
  server.close();
}

console.log(`${new Date().toISOString()} starting user-api`);
const server = app.listen(0, '127.0.0.1', () => {
  const base = `http://127.0.0.1:${server.address().port}`;
  console.log(`\n  user-api 1.8.0 is ready\n\n  Local: ${base}\n`);
  console.warn('SESSION_SECRET is not set');
  if (!startCrash(crashes)) visit(base);
});
