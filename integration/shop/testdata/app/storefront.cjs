// The storefront takes the requests of customers, and logs with pino.
const log = require('pino')();
const { call, serve } = require('./web.cjs');

/**
 * @param {URL} url
 * @returns {Promise<number>}
 */
async function checkout(url) {
  const order = { id: url.searchParams.get('order'), currency: 'EUR' };
  await call('POST', `http://cart:8081/reservations${url.search}`);
  const status = await call('POST', `http://payments:8083/charges${url.search}`);
  if (status === 201) {
    const id = url.searchParams.get('user');
    log.info({ order, user: { id, email: `customer${id}@example.com`, roles: ['customer', 'beta'] } }, 'order placed');
  } else {
    log.warn({ order }, 'order not paid');
  }
  return status;
}

serve({
  port: 8080,
  handle: (url) => (url.pathname === '/checkout' ? checkout(url) : call('GET', `http://catalog:8082${url.pathname}`)),
  failed: (err, attributes) => log.error({ ...attributes, err }, 'request failed'),
  served: (attributes, request) => {
    const client = {
      'client.address': request.headers['x-forwarded-for'],
      'http.request.header.x-api-key': request.headersDistinct['x-api-key'],
      'user_agent.original': request.headers['user-agent'],
    };
    log.info({ ...attributes, ...client }, 'request completed');
  },
});
