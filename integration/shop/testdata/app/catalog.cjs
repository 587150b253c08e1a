// The catalog describes products. It emits events, which have a name and no body.
const { setTimeout: sleep } = require('node:timers/promises');
const { logs, SeverityNumber } = require('@opentelemetry/api-logs');
const { serve } = require('./web.cjs');

const events = logs.getLogger('catalog', '2.4.0');
Error.stackTraceLimit = 2000;

const categories = ['kettles', 'lamps', 'chairs', 'rugs'];
/** @type {Record<string, string>} */
const parents = { kettles: 'kitchen', lamps: 'living', chairs: 'living', rugs: 'living' };
if (process.env.INCIDENT === 'overflow') parents.kitchen = 'kettles';

/**
 * @param {string | undefined} category
 * @returns {string[]}
 */
function breadcrumbs(category) {
  return category ? [...breadcrumbs(parents[category]), category] : [];
}

/**
 * @param {URL} url
 * @returns {Promise<number>}
 */
async function describe(url) {
  const id = Number(url.pathname.split('/').pop());
  await sleep(5 + (id % 30));
  if (id % 23 === 0) return 404;
  if (id % 37 === 0) throw new RangeError(`product ${id} has no picture of width 640`);
  events.emit({
    eventName: 'shop.product.viewed',
    severityNumber: SeverityNumber.INFO,
    attributes: { 'product.id': id, 'product.categories': breadcrumbs(categories[id % categories.length]) },
  });
  return 200;
}

serve({
  port: 8082,
  handle: describe,
  failed: (exception, attributes) => {
    const eventName = 'http.server.request.exception';
    events.emit({ eventName, severityNumber: SeverityNumber.ERROR, exception, attributes });
  },
  served: (attributes) => {
    events.emit({ eventName: 'shop.request.served', severityNumber: SeverityNumber.INFO, attributes });
  },
});
