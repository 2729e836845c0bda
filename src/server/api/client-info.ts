/**
 * Formats a client as one line of `name=value` fields, for CLIENT LIST, CLIENT INFO, ACL LOG and
 * the server log.
 *
 * Tools split the line at spaces and look fields up by name, so every field is present, in Redis's
 * order, even where its meaning differs here. All clients share one reply buffer, so `rbp` is the
 * client's largest recent output in one turn, and `rbs` is that rounded up to a buffer size. Queued
 * output is never shared, so `omem-shared` is 0.
 *
 * Source: https://redis.io/docs/latest/commands/client-list/ and catClientInfoString in
 * networking.c.
 */

import { untilNul } from '../../text/c-string.js';
import { BASE_BEHAVIORS, type Behaviors } from '../config/behaviors.js';
import type { ClientApi } from './client.js';
import { ClientFlag } from './client.js';

/** The letters of the `flags` field, in output order. */
const LETTERS: readonly (readonly [flag: number, letter: string])[] = [
  [ClientFlag.Master, 'M'],
  [ClientFlag.Pubsub, 'P'],
  [ClientFlag.Multi, 'x'],
  [ClientFlag.Blocked, 'b'],
  [ClientFlag.Tracking, 't'],
  [ClientFlag.TrackingBroken, 'R'],
  [ClientFlag.TrackingBcast, 'B'],
  [ClientFlag.WatchBroken, 'd'],
  [ClientFlag.CloseAfterReply, 'c'],
  [ClientFlag.CloseAsap, 'A'],
  [ClientFlag.UnixSocket, 'U'],
  [ClientFlag.Readonly, 'r'],
  [ClientFlag.NoEvict, 'e'],
  [ClientFlag.NoTouch, 'T'],
  [ClientFlag.ImportSource, 'I'],
];

/** Details of the calling client that only the running command knows. */
export interface RunningCommand {
  /** Full name, such as `client|list`. */
  name: string;
  /** Bytes of its arguments. */
  argumentBytes: number;
  /** Bytes of replies written before it in the same batch. */
  replyBytes: number;
}

/**
 * Builds the line of CLIENT INFO and ACL LOG, without a line break. It has exactly the fields of
 * one Redis version, because clients such as go-redis reject a field that they do not know.
 * @param nowMs monotonic time
 * @param running given for the client whose command is running
 */
export function exactClientInfo(
  client: ClientApi,
  nowMs: number,
  follows: Behaviors,
  running?: RunningCommand,
): string {
  const { output, subscriptions: subscribed, transaction } = client;
  const fresh = output.freshBytes;
  const queued = output.bytes - fresh;
  return (
    `id=${client.id} addr=${client.addr} laddr=${client.laddr} fd=${client.transport.descriptor}` +
    ` name=${untilNul(client.name)} age=${seconds(client.createdMs, nowMs)}` +
    ` idle=${seconds(client.lastInteractionMs, nowMs)} flags=${clientFlags(client.flags)}` +
    ` db=${client.db.index} sub=${subscribed?.channels.size ?? 0} psub=${subscribed?.patterns.size ?? 0}` +
    ` ssub=${subscribed?.shardChannels.size ?? 0} multi=${transaction?.queue.length ?? -1}` +
    (follows.clientWatchField ? ` watch=${client.watchedKeys}` : '') +
    ` qbuf=${client.queryBufferBytes} qbuf-free=${client.input.freeBytes}` +
    ` argv-mem=${running?.argumentBytes ?? client.argumentBytes} multi-mem=${transaction?.bytes ?? 0}` +
    ` rbs=${output.shareBytes} rbp=${output.peakBytes}` +
    ` obl=${fresh + (running?.replyBytes ?? 0)} oll=${output.chunks} omem=${queued}` +
    (follows.clientPipelineFields ? ` omem-shared=0 omem-unshared=${queued}` : '') +
    ` tot-mem=${client.memoryBytes + (running?.argumentBytes ?? 0)}` +
    ` events=${eventsOf(client)} cmd=${running?.name ?? client.lastCommand}` +
    ` user=${untilNul(client.user.name)} redir=${client.tracking?.redirect ?? -1} resp=${client.resp}` +
    ` lib-name=${untilNul(client.libName)} lib-ver=${untilNul(client.libVer)}` +
    (follows.clientThreadField ? ` io-thread=${client.transport.ioThread ?? 0}` : '') +
    (follows.clientTrafficFields ? trafficFields(client) : '') +
    (follows.clientPipelineFields ? readFields(client, running !== undefined) : '')
  );
}

/**
 * Builds the line of CLIENT LIST and the server log: that of `exactClientInfo`, followed by the
 * fields that CLIENT LIST has in every version.
 */
export function clientInfo(
  client: ClientApi,
  nowMs: number,
  follows = BASE_BEHAVIORS,
  running?: RunningCommand,
): string {
  return (
    exactClientInfo(client, nowMs, follows, running) +
    (follows.clientWatchField ? '' : ` watch=${client.watchedKeys}`) +
    ` capa=${clientCapabilities(client.flags)}` +
    (follows.clientTrafficFields ? '' : trafficFields(client)) +
    (follows.clientPipelineFields ? '' : ` read-events=${client.totalReads}`)
  );
}

/** A command that blocks on keys is counted when it ends. */
function trafficFields(client: ClientApi): string {
  const isWaiting = client.blockedBy?.kind === 'keys';
  const commands = client.totalRequests + client.scriptCommands - Number(isWaiting);
  return ` tot-net-in=${client.totalBytesIn} tot-net-out=${client.totalBytesOut} tot-cmds=${commands}`;
}

/** The average pipeline length is the number of requests per read that ran any. */
function readFields(client: ClientApi, isRunning: boolean): string {
  const requests = client.totalRequests + Number(isRunning);
  const pipelines = Math.max(client.totalReads - client.idleReads, Math.min(requests, 1));
  return (
    ` read-events=${client.totalReads}` +
    ` avg-pipeline-len-sum=${requests} avg-pipeline-len-cnt=${pipelines}`
  );
}

/** The `flags` field: `N` for none. */
export function clientFlags(flags: number): string {
  let letters = '';
  if ((flags & ClientFlag.Replica) !== 0) letters += (flags & ClientFlag.Monitor) !== 0 ? 'O' : 'S';
  else if ((flags & ClientFlag.Monitor) !== 0) letters += 'O';
  for (const [flag, letter] of LETTERS) if ((flags & flag) !== 0) letters += letter;
  return letters === '' ? 'N' : letters;
}

/** The `capa` field. */
export function clientCapabilities(flags: number): string {
  return (flags & ClientFlag.FollowsRedirect) === 0 ? '' : 'r';
}

/** The `events` field: `r` while reading, `w` while waiting to write. */
function eventsOf(client: ClientApi): string {
  const reads = client.transport.isReading ? 'r' : '';
  return client.output.chunks > 0 ? `${reads}w` : reads;
}

/** The whole seconds between two times, as a clock with one-second resolution counts them. */
function seconds(sinceMs: number, nowMs: number): number {
  return Math.floor(nowMs / 1000) - Math.floor(sinceMs / 1000);
}
