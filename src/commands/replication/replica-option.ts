/** REPLCONF's options, with which a replica describes itself before PSYNC. */

import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplicaOptions } from '../../server/api/replication/replicas.js';
import { untilNul } from '../../text/c-string.js';
import { splitArgs } from '../../text/quote.js';

/** Longer addresses are refused, in bytes. */
const ADDRESS_MAX = 255;
const BAD_ADDRESS = new ReplyError('ERR REPLCONF ip-address contains a line break or a comma');
const BAD_FILTER = new ReplyError('ERR Missing rdb-filter-only values');

/** Stores argument `i` as the option's value. @throws ReplyError if it is invalid */
type Setter = (options: ReplicaOptions, args: Args, i: number) => void;

const SETTERS: Readonly<Record<string, Setter | undefined>> = {
  'listening-port'(options, args, i) {
    options.port = args.int(i);
  },
  'ip-address'(options, args, i) {
    const length = args.len(i);
    if (length > ADDRESS_MAX) {
      throw new ReplyError(
        `ERR REPLCONF ip-address provided by replica instance is too long: ${length} bytes`,
      );
    }
    // These would add lines or fields to INFO, from which Sentinels learn the topology.
    if (/[\r\n,]/.test(args.text(i))) throw BAD_ADDRESS;
    options.address = args.text(i);
  },
  // Unknown capabilities are ignored, since a newer replica may have more.
  capa({ capabilities }, args, i) {
    if (args.is(i, 'EOF')) capabilities.eof = true;
    else if (args.is(i, 'PSYNC2')) capabilities.psync2 = true;
    else if (args.is(i, 'RESPD')) capabilities.respd = true;
  },
  version(options, args, i) {
    options.version = args.text(i);
  },
  'set-cluster-node-id'(options, args, i) {
    options.nodeId = args.text(i);
  },
  'rdb-only'(options, args, i) {
    options.rdbOnly = args.intWithin(i, 0, 1) === 1;
  },
  'rdb-filter-only'(options, args, i) {
    const words = splitArgs(args.view(i));
    if (words === undefined) throw BAD_FILTER;
    options.filter = 'nothing';
    for (const word of words) {
      const name = Buffer.from(word).toString('latin1');
      if (name.toLowerCase() !== 'functions') {
        throw new ReplyError(`ERR Unsupported rdb-filter-only option: ${untilNul(name)}`);
      }
      options.filter = 'functions';
    }
  },
};

/** @returns undefined for an unknown option */
export function replicaOption(name: string): Setter | undefined {
  const key = name.toLowerCase();
  return Object.hasOwn(SETTERS, key) ? SETTERS[key] : undefined;
}
