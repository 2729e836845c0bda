/**
 * Tells a node that is down from one that the doctor has approached with the wrong TLS options. It
 * connects once more to find out which protocol the port speaks, and sends no login.
 */
import type { Failure } from '../../doctor/reading.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { CommandError, Link } from '../../server/network/link.js';
import type { ClientOptions } from '../client/client-options.js';
import { dial } from '../client/connection.js';

const PROBE_MAX_MS = 2000;

interface Attempt {
  /** Whether the TCP connection or the Unix socket was established. */
  readonly isConnected: boolean;
  readonly hasTimedOut: boolean;
  readonly reason: string;
}

export async function explainFailure(
  options: ClientOptions,
  { hasTimedOut, isConnected, reason }: Attempt,
): Promise<Pick<Failure, 'reason' | 'state'>> {
  const hint = (advice: string) => ({ reason: `${reason}. ${advice}` });
  const canUseTls = options.path === '';
  const usesTls = options.usesTls && canUseTls;
  // The files of the TLS options are read before the connection is made.
  if (!isConnected)
    return reason.startsWith('Could not negotiate') ? { reason } : { reason, state: 'absent' };
  if (reason.includes('certificate has expired')) return { reason, state: 'certificate-expired' };
  if (canUseTls && !hasTimedOut && (await speaks('tls', options)))
    return hint(
      usesTls
        ? 'The server is up. Check --cacert, --sni, --cert and --key.'
        : 'This port expects TLS. Add --tls.',
    );
  if (usesTls && (await speaks('plain', options)))
    return hint('This port does not use TLS. Leave out --tls.');
  return { reason, state: hasTimedOut ? 'frozen' : 'absent' };
}

async function speaks(protocol: 'plain' | 'tls', options: ClientOptions): Promise<boolean> {
  const connectTimeoutMs = Math.min(options.connectTimeoutMs, PROBE_MAX_MS);
  const probe = { ...options, connectTimeoutMs, isInsecure: true, usesTls: protocol === 'tls' };
  let link: Link | undefined;
  const timer = setTimeout(() => link?.close(), connectTimeoutMs);
  try {
    await dial(probe, (socket) => {
      link = new Link(socket);
    });
    // An error reply, such as NOAUTH, will do.
    if (protocol === 'plain') await link!.request(['PING']);
    return true;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    // Under TLS 1.2, a server ends the handshake with an alert if the client has no certificate.
    return protocol === 'tls' && error.message.includes(' alert ');
  } finally {
    clearTimeout(timer);
    link?.close();
  }
}
