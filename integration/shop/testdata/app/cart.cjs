// The cart reserves items, and logs with winston.
const { appendFile } = require('node:fs/promises');
const winston = require('winston');
const { serve } = require('./web.cjs');

const log = winston.createLogger({ transports: [new winston.transports.Console()] });
const journal = process.env.INCIDENT === 'disk' ? '/dev/full' : '/dev/null';

/**
 * @param {URL} url
 * @returns {Promise<number>}
 */
async function reserve({ searchParams }) {
  const item = { 'order.id': searchParams.get('order'), 'product.id': Number(searchParams.get('product')) };
  const quantity = Number(searchParams.get('quantity'));
  try {
    await appendFile(journal, `${JSON.stringify({ ...item, quantity })}\n`);
  } catch (error) {
    log.error('could not save the reservation', { ...item, error: error.message, stack: error.stack });
    return 503;
  }
  // The SDK's times are whole milliseconds, so this loop makes equal records.
  for (let i = 0; i < quantity; i++) log.info('item reserved', item);
  if (quantity > 5) log.warn('stock is low', item);
  return 201;
}

serve({
  port: 8081,
  handle: reserve,
  failed: (error, attributes) => log.error('reservation failed', { ...attributes, error }),
  served: (attributes) => log.info('request served', attributes),
});
