/**
 * Starts a server together with its control port (protocol.ts). The port belongs to the host process, not to
 * the server, so faults and outages do not affect it. Neither keeps the process alive.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer as createListener, type Socket } from 'node:net';
import { createServer } from '../create-server.js';
import { type CreateServerOptions, expect } from '../own-options.js';
import { Controller } from './controller.js';
import { CONTROL_HOST, type Descriptor, parse, type Request, serialize } from './protocol.js';

const SECRET_BYTES = 16;

export interface ControlledServer {
  readonly descriptor: Descriptor;
  close(): Promise<void>;
}

/** @throws the errors of `createServer` */
export async function startControlled(
  options: CreateServerOptions = {},
): Promise<ControlledServer> {
  const isObject = typeof options === 'object' && options !== null && !Array.isArray(options);
  expect('respd', isObject, 'an object with options of createServer');
  const server = await createServer({ keepsProcess: false, ...options });
  const hasData = options.data !== undefined || options.dataFile !== undefined;
  const controller = new Controller(server, hasData ? server.snapshot() : undefined);
  const secret = randomBytes(SECRET_BYTES).toString('hex');
  const listener = createListener({ allowHalfOpen: true }, (socket) =>
    serve(socket, Buffer.from(secret), controller),
  );
  await once(listener.listen(0, CONTROL_HOST), 'listening');
  listener.unref();
  const { url, port, tlsPort, httpPort, caFile } = server;
  const controlPort = (listener.address() as AddressInfo).port;
  return {
    descriptor: { url, port, tlsPort, httpPort, caFile, controlPort, secret },
    close() {
      listener.close();
      return server.close();
    },
  };
}

/** Closes the connection unless its first chunk starts with the secret. */
function serve(socket: Socket, secret: Buffer, controller: Controller): void {
  const chunks: Buffer[] = [];
  socket.unref();
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk) => {
    const start = chunk.subarray(0, secret.length);
    if (chunks.length > 0) chunks.push(chunk);
    else if (start.length === secret.length && timingSafeEqual(start, secret))
      chunks.push(chunk.subarray(secret.length));
    else socket.destroy();
  });
  socket.on('end', async () => {
    if (chunks.length === 0) socket.destroy();
    else socket.end(await respond(String(Buffer.concat(chunks)), controller));
  });
}

async function respond(json: string, controller: Controller): Promise<string> {
  try {
    return serialize({ result: await controller.run(parse<Request>(json)) });
  } catch (error) {
    const { name, message, code } = error as NodeJS.ErrnoException;
    return serialize({ error: { name, message, ...(code && { code }) } });
  }
}
