/** Connects to another member, logs in, and sends one request, after which the caller has the connection. */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { descriptorOf } from '../../../platform/socket-handles.js';
import { encodeRequest } from '../../../resp/encode-request.js';
import type { MasterAddress } from '../../../server/api/replication/replication.js';
import { StreamTransport } from '../../../server/clients/stream-transport.js';
import { bytesFromText } from '../../../server/config/config-text.js';
import { masterPassword } from '../../../server/config/types/group.js';
import { systemErrorText } from '../../../text/system-error.js';
import { MEMBER_GREETING } from '../../replica/handshake.js';
import { LineReader } from '../../replica/line-reader.js';
import type { ElectionParts } from '../parts.js';

export interface MemberCall {
  readonly address: MasterAddress;
  readonly request: readonly string[];
  /** False for a client's connection, which counts toward `maxclients`. */
  readonly isOwn: boolean;
  /** @param rest what has arrived after the status reply */
  onAnswer(status: string, transport: StreamTransport, rest: Buffer): void;
  /** @param why an error reply with its '-', or else the words for a network error */
  onFailure(why: string): void;
}

/** @returns a function that closes the connection. No event follows it, and none comes before the return. */
export function dialMember(
  { clock, config, dial }: Pick<ElectionParts, 'clock' | 'config' | 'dial'>,
  call: MemberCall,
): () => void {
  const { masteruser, 'bind-source-addr': from, 'tls-replication': tls } = config.values;
  const password = masterPassword(config.values);
  const login = [masteruser, password].filter(Boolean).map(bytesFromText);
  const requests = [
    ...(call.isOwn ? [MEMBER_GREETING] : []),
    ...(password === '' ? [] : [encodeRequest('AUTH', ...login)]),
    encodeRequest(...call.request),
  ];
  let stream: Duplex | undefined;
  let isOver = false;
  const close = (): void => {
    isOver = true;
    stream?.destroy();
  };
  const fail = (why: string): void => {
    if (isOver) return;
    close();
    call.onFailure(why);
  };
  const begin = (connected: Duplex): void => {
    const descriptor = connected instanceof Socket ? descriptorOf(connected) : -1;
    const transport = new StreamTransport(connected, descriptor);
    const lines = new LineReader();
    let unanswered = requests.length;
    const onData = (buf: Buffer, length: number): void => {
      lines.push(Buffer.from(buf.subarray(0, length)));
      for (let line = lines.next(); line !== undefined && !isOver; line = lines.next()) {
        const isLast = --unanswered === 0;
        // The greeting comes before the login.
        if (!line.startsWith('+') && (isLast || !/^-NO(AUTH|PERM)/.test(line))) fail(line);
        else if (isLast) {
          isOver = true;
          call.onAnswer(line.slice(1), transport, lines.takeRest());
        }
      }
      if (lines.isTooLong) fail('it does not speak the Redis protocol');
    };
    transport.listen({ onData, onEnd() {}, onDrain() {}, onClose() {} });
    connected.write(Buffer.concat(requests));
  };
  try {
    stream = dial({ ...call.address, tls, from }, () => isOver || begin(stream!));
    stream.on('error', (error) => fail(systemErrorText(error)));
    stream.on('close', () => fail('it has closed the connection'));
  } catch (error) {
    clock.defer(() => fail((error as Error).message));
  }
  return close;
}
