/** Planted bugs that the simulation must detect. */
import type { Backlog } from '../../../src/replication/stream/backlog.js';
import type { Bug } from '../scenario.js';
import { streamText } from './histories.js';

export const replicationBugs: Readonly<Record<string, Bug>> = {
  /** A partial resync skips a command. */
  missedCommand({ server }) {
    const { backlog, replicas } = server.replication;
    const { resync } = replicas;
    replicas.resync = (client, id, offset) => {
      const from = backlog.has(offset) ? nextCommand(backlog, offset) : offset;
      resync.call(replicas, client, id, from);
    };
  },

  /** An old master gets a partial resync although it has writes that the new master lacks. */
  continueBeyondEnd({ server }) {
    const { history, replicas } = server.replication;
    const { resync } = replicas;
    replicas.resync = (client, id, offset) => {
      const { end2 } = history;
      history.end2 = Number.POSITIVE_INFINITY;
      resync.call(replicas, client, id, offset);
      history.end2 = end2;
    };
  },

  /** A promoted replica continues under its master's replication ID. */
  promotionKeepsId({ server }) {
    server.replication.history.shift = () => {};
  },

  /** A replica acknowledges data that it has not received. */
  ackBeforeApply({ server }) {
    const { history } = server.replication;
    const { applier } = server.replication;
    const { acknowledge } = applier;
    applier.acknowledge = () => {
      history.offset += 1000;
      acknowledge.call(applier);
      history.offset -= 1000;
    };
  },

  /** A replica expires keys by its own clock. */
  expiresByItself({ server }) {
    const { pauses } = server;
    const { set } = pauses;
    pauses.set = (purpose, pause) => {
      if (purpose !== 'replica') set.call(pauses, purpose, pause);
    };
  },

  /** Keys expire while writes are paused. */
  expiresInPause({ server }) {
    const { keyspace, pauses } = server;
    const { set } = pauses;
    pauses.set = (purpose, pause) => {
      set.call(pauses, purpose, pause);
      keyspace.expiryHeld = pauses.has('replica');
    };
  },
};

/** @returns where the command after the next one begins, if there is one */
function nextCommand(backlog: Backlog, offset: number): number {
  const end = streamText(backlog, offset).indexOf('\r\n*');
  return end < 0 ? offset : offset + end + 2;
}
