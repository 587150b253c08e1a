// The HTTP server and client that the Node services share.
const http = require('node:http');

/**
 * @typedef {object} Service
 * @property {number} port
 * @property {(url: URL) => Promise<number>} handle Returns the status of the response.
 * @property {(error: Error, attributes: object) => void} failed Logs what handle has thrown.
 * @property {(attributes: object, request: http.IncomingMessage) => void} served Logs a request.
 */

/** @param {Service} service */
exports.serve = ({ port, handle, failed, served }) => {
  const server = http.createServer(async (request, response) => {
    const start = performance.now();
    const url = new URL(request.url, `http://${request.headers.host}`);
    const attributes = {
      'http.request.method': request.method,
      'http.route': url.pathname.replace(/\d+/, ':id'),
      'url.path': url.pathname,
    };
    try {
      response.statusCode = url.pathname === '/healthz' ? 200 : await handle(url);
    } catch (error) {
      response.statusCode = 500;
      failed(error, { ...attributes });
    }
    attributes['http.response.status_code'] = response.statusCode;
    attributes['http.server.request.duration'] = Math.round((performance.now() - start) * 1e3) / 1e6;
    served(attributes, request);
    response.end();
  });
  server.listen(port, '127.0.0.1');
};

/**
 * Calls another service, and returns the status. Throws on a server error.
 * @param {string} method
 * @param {string} url
 * @returns {Promise<number>}
 */
exports.call = async (method, url) => {
  const response = await new Promise((resolve, reject) => {
    http.request(url, { method, agent: false }, resolve).on('error', reject).end();
  });
  response.resume();
  if (response.statusCode >= 500) throw new Error(`request failed with status code ${response.statusCode}`);
  return response.statusCode;
};
