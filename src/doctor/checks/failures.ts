/** The reasons for an unanswered INFO that affect all clients, and not only the doctor. */
import { type Found, found } from '../check.js';
import type { Failure } from '../reading.js';

interface KnownFailure {
  readonly id: string;
  explain(failure: Failure): Found | undefined;
}

const GROUP_PORT =
  "A synchronous-port answers only while its group has a master, so try a member's own port instead.";

export const FAILURES: readonly KnownFailure[] = [
  {
    id: 'busy',
    explain({ reason }) {
      if (!/\bBUSY /.test(reason)) return undefined;
      const kill = reason.includes('FUNCTION KILL') ? 'FUNCTION KILL' : 'SCRIPT KILL';
      return found('critical', [
        reason,
        `Wait for the script, or send \`${kill}\`. A script that has written cannot be killed. Only SHUTDOWN NOSAVE ends such a script, and loses all data that is not in an RDB file or the AOF.`,
      ]);
    },
  },
  {
    id: 'connections',
    explain({ reason }) {
      if (!reason.includes('max number of clients')) return undefined;
      return found('critical', [
        reason,
        'Stop a program that holds many connections, or use a connection that is already open. Then run the doctor again.',
      ]);
    },
  },
  {
    id: 'certificate',
    explain({ state }) {
      if (state !== 'certificate-expired') return undefined;
      return found('critical', [
        'The TLS server certificate has expired, so clients that verify it cannot connect.',
        'Replace the certificate and its key on disk. Then connect with --insecure, and send `CONFIG SET tls-cert-file FILE`.',
      ]);
    },
  },
  {
    id: 'unreachable',
    explain({ reason, role, state }) {
      if (state === 'frozen')
        return found(role === 'other' ? 'warning' : 'critical', [
          `This ${role === 'master' ? 'master' : 'node'} accepts connections, but is frozen. ${reason}.`,
          'Look at its process, which may be stopped, swapping, waiting for a disk that hangs, or busy with one long command. `kill -CONT PID` continues a stopped process.' +
            (role === 'named' ? ` ${GROUP_PORT}` : ''),
        ]);
      // Other nodes reach a neighbor, so the fault may be in the doctor's own network.
      if (state !== 'absent' || role !== 'named') return undefined;
      return found('critical', [reason, `Start the server, or correct the address. ${GROUP_PORT}`]);
    },
  },
];
