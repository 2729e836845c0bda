/**
 * A minimal Node.js server, as a baseline. It reads into one buffer and answers each read with a
 * constant, so it does not support pipelining.
 */
import { writeSync } from 'node:fs';
import { createServer, Socket } from 'node:net';

/** The kernel caps this at its own limit. */
const BACKLOG = 65_535;
const REPLY = Buffer.from('+PONG\r\n');
const buffer = Buffer.allocUnsafe(64 * 1024);

const server = createServer({ pauseOnConnect: true, noDelay: true }, (accepted) => {
  // Only a socket that is constructed explicitly accepts `onread`.
  const handle = Reflect.get(accepted, '_handle');
  const { fd } = handle;
  const callback = () => {
    try {
      writeSync(fd, REPLY, 0, REPLY.length);
    } catch {
      socket.destroy();
    }
    return true;
  };
  const options = { handle, readable: true, writable: true, onread: { buffer, callback } };
  const socket = new Socket(options);
  socket.on('error', () => socket.destroy());
});
server.listen(Number(process.argv[process.argv.indexOf('--port') + 1]), '127.0.0.1', BACKLOG);
