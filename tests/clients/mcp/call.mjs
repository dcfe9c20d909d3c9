// call.mjs URL HEADERS CALLS: prints the server's tools and the result of each call. Arguments and output are JSON.
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';

const [url, headers, calls] = process.argv.slice(2);
const client = new Client({ name: 'test', version: '1' });
await client.connect(
  new StreamableHTTPClientTransport(new URL(url), {
    requestInit: { headers: JSON.parse(headers) },
  }),
);
const results = [];
for (const [name, given] of JSON.parse(calls))
  results.push(await client.callTool({ name, arguments: given }));
console.log(JSON.stringify({ tools: (await client.listTools()).tools, results }));
await client.close();
