// Notes each event of a program for the recorder. The console and the loggers make one write for each event.
const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');

const file = fs.openSync(process.env.NOTES, 'a');
/** @type {string | undefined} */
let currentLevel;

/** @type {(stream: string, level: string, text: string, extent?: string) => void} */
function note(stream, level, text, extent = 'whole') {
  fs.writeSync(file, `${stream}\t${level}\t${extent}\t${text}\0`);
}

/**
 * Gives a level to the events of a function. The outermost call decides.
 * @type {(level: string, print: () => void) => void}
 */
function withLevel(level, print) {
  const outer = currentLevel;
  currentLevel ??= level;
  print();
  currentLevel = outer;
}

/**
 * Starts the crash that the command line asks for, and tells whether there is one.
 * @param {Record<string, () => unknown>} crashes
 */
function startCrash(crashes) {
  const [kind, pause] = process.argv.slice(2);
  if (!kind) return false;
  note('stderr', 'crash', '', 'start');
  if (pause) setTimeout(crashes[kind], 900);
  else crashes[kind]();
  return true;
}

for (const stream of ['stdout', 'stderr']) {
  const write = process[stream].write.bind(process[stream]);
  process[stream].write = (text, ...rest) => {
    note(stream, currentLevel ?? 'none', text);
    return write(text, ...rest);
  };
}
for (const level of ['debug', 'info', 'warn', 'error']) {
  const print = console[level];
  console[level] = (...args) => withLevel(level, () => print(...args));
}
const [printWarning] = process.listeners('warning');
process.off('warning', printWarning).on('warning', (warning) => withLevel('warn', () => printWarning(warning)));

module.exports = { note, sleep, startCrash, withLevel };
