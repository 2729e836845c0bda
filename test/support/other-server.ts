/** The files and the replication stream of another server, which its AUX fields identify. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Opened } from './opened.js';

/** An RDB file without keys or a checksum. */
export function snapshot(aux: object): Buffer {
  const string = (text: string) => String.fromCharCode(text.length) + text;
  const fields = Object.entries(aux).map((pair) => `\xfa${pair.map(string).join('')}`);
  return Buffer.from(`REDIS0009${fields.join('')}\xff${'\0'.repeat(8)}`, 'latin1');
}

export function aofFolder(
  opened: Opened,
  aux: object | undefined,
  ...incr: (Buffer | string)[]
): string {
  const dir = opened.folder();
  const path = (name: string) => join(dir, 'appendonlydir', name);
  mkdirSync(path(''));
  writeFileSync(path('base'), aux ? snapshot(aux) : '');
  writeFileSync(path('incr'), incr.join(''));
  writeFileSync(
    path('appendonly.aof.manifest'),
    'file base seq 1 type b\nfile incr seq 1 type i\n',
  );
  return dir;
}

/** A master that sends an empty snapshot with these AUX fields, and then what `send` gets. */
export async function masterWith(opened: Opened, aux: object) {
  const rdb = snapshot(aux);
  let link: Socket | undefined;
  const master = createServer((socket) => {
    link = socket.on('error', () => {});
    socket.on('data', (data) => {
      for (const [name] of String(data).matchAll(/PING|PSYNC|REPLCONF(?!\s+\$3\s+ACK)/g)) {
        if (name !== 'PSYNC') socket.write('+OK\r\n');
        else
          socket.write(
            `+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${rdb.length}\r\n${rdb.toString('latin1')}`,
            'latin1',
          );
      }
    });
  });
  await new Promise<void>((resolve) => opened.keep(master).listen(0, '127.0.0.1', resolve));
  return {
    port: (master.address() as AddressInfo).port,
    send: (data: Buffer) => link!.write(data),
  };
}
