// Connects the official MCP client to a store, over HTTP and over stdio, and prints what it gets as JSON.
// Arguments: the URL of the store, and the binary. The standard input has the calls: pairs of a tool and its arguments.
import { readFileSync } from 'node:fs';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';

const [url, binary] = process.argv.slice(2);
const calls = JSON.parse(readFileSync(0, 'utf8'));
const transports = {
  http: () =>
    new StreamableHTTPClientTransport(new URL(`${url}/mcp`), { requestInit: { headers: { 'X-Scope-OrgID': 'shop' } } }),
  stdio: () => new StdioClientTransport({ command: binary, args: ['mcp', `-addr=${url}`, '-org-id=shop'] }),
};

const sessions = {};
for (const [name, transport] of Object.entries(transports)) {
  // The revisions of the protocol up to 2025 begin with a handshake, and the later ones do not.
  for (const mode of ['legacy', 'auto']) {
    const client = new Client({ name: 'test', version: '1' }, { versionNegotiation: { mode } });
    await client.connect(transport());
    const { tools } = await client.listTools();
    const results = [];
    for (const [tool, values] of calls) {
      const { content, isError } = await client.callTool({ name: tool, arguments: values });
      results.push({ text: content.map((part) => part.text).join(''), isError });
    }
    sessions[`${name} ${mode}`] = { revision: client.getNegotiatedProtocolVersion(), tools, results };
    await client.close();
  }
}
console.log(JSON.stringify(sessions));
