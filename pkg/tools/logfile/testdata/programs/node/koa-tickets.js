// A ticket API with Koa and pino, as JSON or through pino-pretty.
const { Worker } = require('node:worker_threads');
const zlib = require('node:zlib');
const Koa = require('koa');
const requestLogger = require('koa-logger');
const pino = require('pino');
const { prettyFactory } = require('pino-pretty');
const { sleep, startCrash, withLevel } = require('./notes');

const render = process.env.LOG_FORMAT === 'pretty' ? prettyFactory({}) : String;
/** @param {string} line */
const write = (line) => withLevel(pino.levels.labels[JSON.parse(line).level], () => process.stdout.write(render(line)));
const log = pino({ level: 'debug', base: { pid: process.pid } }, { write });
const levels = ['debug', 'info', 'warn', 'error'];

const app = new Koa();
app.use(requestLogger());
app.use((ctx) => {
  const seat = Number(ctx.query.seat);
  if (seat === 10) ctx.state.user.tickets.push(seat);
  try {
    if (seat % 4 === 0) throw new RangeError(`seat ${seat} is taken`);
    log.info({ seat }, 'ticket sold');
    ctx.body = { seat };
  } catch (err) {
    log[levels.shift()]({ err }, 'no ticket sold');
    ctx.status = 409;
  }
});

const crashes = {
  url: () => new URL(process.env.PUBLIC_URL),
  import: () => import('./plugins/wallet.mjs'),
  worker: () => new Worker('renderTicket()', { eval: true }),
  object() {
    throw { status: 503, message: 'the seat map is not ready' };
  },
  gzip: () => zlib.gunzipSync('seats'),
};

log.info('loading the seat map');
if (!startCrash(crashes)) {
  const server = app.listen(0, '127.0.0.1', async () => {
    const base = `http://127.0.0.1:${server.address().port}`;
    console.log(`Listening on ${base}`);
    for (let seat = 1; seat <= 18; seat++) {
      await fetch(`${base}/tickets?seat=${seat}`, { method: 'POST' });
      if (seat % 3 === 0) await sleep(300);
    }
    server.close();
  });
}
