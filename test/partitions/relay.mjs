/**
 * Runs in the private network, and gives the test's clients addresses there. For each route in its
 * argument, it forwards a Unix socket to a TCP connection. It ends when its input does.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

for (const { path, ...options } of JSON.parse(process.argv[2])) {
  const listener = createServer((client) => {
    const server = connect({ ...options, noDelay: true });
    client.pipe(server).pipe(client);
    client.on('error', () => {}).on('close', () => server.destroy());
    server.on('error', () => client.destroy());
  });
  await once(listener.listen(path), 'listening');
}
console.log('ready');
process.stdin.resume().on('end', () => process.exit());
