// An uninstrumented Node.js program: `serve [http2 | https DIRECTORY]`, or `http2` as a client
// that requests the paths on each line of its input concurrently and then prints a line.
import fs from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import readline from 'node:readline';

// Responds with the path, after the delay and with the status that the query names.
function echo(request, response) {
  const query = new URL(request.url, 'http://localhost').searchParams;
  const respond = () => response.writeHead(Number(query.get('status') ?? 200)).end(request.url);
  request.resume().on('end', () => setTimeout(respond, Number(query.get('delay_ms'))));
}

function serve(protocol = 'http', directory) {
  const read = (name) => fs.readFileSync(`${directory}/${name}.pem`);
  const options = directory ? { key: read('key'), cert: read('cert') } : {};
  ({ http, http2, https })[protocol].createServer(options, echo).listen(8080);
}

async function requestAll() {
  const session = http2.connect('http://127.0.0.1:8080');
  const get = (path) =>
    new Promise((done) => session.request({ ':path': path }).resume().on('end', done));
  for await (const line of readline.createInterface({ input: process.stdin })) {
    await Promise.all(line.split(' ').map(get));
    console.log('done');
  }
  session.close();
}

const [command, ...rest] = process.argv.slice(2);
if (command === 'serve') serve(...rest);
else await requestAll();
