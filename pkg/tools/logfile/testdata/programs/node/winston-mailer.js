// A mail queue with winston, in the format that LOG_FORMAT chooses.
const fs = require('node:fs');
const { createLogger, format, transports } = require('winston');
const { sleep, startCrash, withLevel } = require('./notes');

class NotedConsole extends transports.Console {
  log(info, done) {
    withLevel(info.level, () => super.log(info, done));
  }
}

const formats = {
  simple: format.simple(),
  json: format.json(),
  timed: format.combine(
    format.timestamp(),
    format.printf(({ timestamp, level, message }) => `${timestamp} [${level}]: ${message}`),
  ),
};
const log = createLogger({
  level: 'debug',
  format: formats[process.env.LOG_FORMAT ?? 'simple'],
  transports: [new NotedConsole()],
});

/** @param {number} job */
function deliver(job) {
  if (job % 9 === 0) throw new Error('451 mailbox is temporarily unavailable');
}

/** @type {(template: string) => string} */
const expand = (template) => `<div>${expand(template)}</div>`;

const crashes = {
  cause() {
    try {
      fs.readFileSync('keys/dkim.pem');
    } catch (cause) {
      throw new Error('Cannot set up signing', { cause });
    }
  },
  stream: () => fs.createReadStream('attachments/terms.pdf'),
  string: () => Promise.reject('queue is closed'),
  recursion: () => expand('footer'),
};

async function work() {
  // Each further failure is logged at a higher level.
  const levels = ['debug', 'info', 'warn', 'error'];
  for (let job = 1; job <= 40; job++) {
    try {
      deliver(job);
      if (job % 13 === 0) log.error('message bounced', { job, code: 550 });
      else log.info('message sent', { job });
    } catch (error) {
      log.log(levels.shift(), `job ${job} is postponed: ${error.stack}`);
      if (levels.length === 1) await sleep(700);
    }
    if (job % 10 === 0) {
      console.log(`  ${job}/40 jobs done`);
      await sleep(200);
    }
  }
  log.info('queue is empty\n  sent: 33\n  postponed: 4\n  bounced: 3');
}

console.log(`[${new Date().toISOString()}] mailer is starting`);
log.info('connected to the queue', { queue: 'outgoing' });
if (!startCrash(crashes)) work();
