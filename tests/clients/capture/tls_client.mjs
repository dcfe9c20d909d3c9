// For each line of input, fetches its URLs at the same time on new connections, and prints their number.
import https from 'node:https';
import readline from 'node:readline';

const get = (url) =>
  new Promise((resolve) => {
    https.get(url, { agent: false, rejectUnauthorized: false }, (response) =>
      response.resume().on('end', resolve),
    );
  });

for await (const line of readline.createInterface({ input: process.stdin })) {
  const responses = await Promise.all(line.split(' ').map(get));
  process.stdout.write(`${responses.length}\n`);
}
