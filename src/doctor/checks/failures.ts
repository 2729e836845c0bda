/** The reasons for an unanswered INFO that affect all clients, and not only the doctor. */
import type { Failure } from '../reading.js';
import { TOO_MANY_CLIENTS } from './load.js';

interface KnownFailure {
  readonly id: string;
  readonly page: string;
  readonly cure: string;
  applies(failure: Failure): boolean;
}

export const FAILURES: readonly KnownFailure[] = [
  {
    id: 'busy',
    page: 'scripts.md',
    cure: 'Wait for the script, or send SCRIPT KILL or FUNCTION KILL.',
    applies: ({ reason }) => /\bBUSY /.test(reason),
  },
  { ...TOO_MANY_CLIENTS, applies: ({ reason }) => reason.includes('max number of clients') },
  {
    id: 'unreachable',
    page: 'security.md#what-listens-where',
    cure: 'Check that the server runs, and the address and the TLS options.',
    applies: ({ isUnreachable }) => isUnreachable === true,
  },
];
