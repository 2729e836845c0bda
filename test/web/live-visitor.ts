/** Reads a live stream of the web UI, for tests. */
import { type IncomingMessage, request } from 'node:http';
import { createInterface } from 'node:readline';
import { expect, onTestFinished } from 'vitest';
import type { RespdServer } from '../../src/index.js';
import { type Json, Visitor } from './visitor.js';

export class LiveVisitor extends Visitor {
  events: Json[] = [];
  /** The last batch. */
  state: Json = {};
  response!: IncomingMessage;

  constructor(private readonly server: RespdServer) {
    super(server.httpPort);
  }

  /** Starts a stream, and waits until every node has answered. */
  async start(name: string, body: object = {}): Promise<this> {
    await this.ask('session');
    const headers = { cookie: this.cookie, 'content-type': 'application/json' };
    const url = `http://127.0.0.1:${this.server.httpPort}/api/${name}`;
    this.response = await new Promise((resolve, reject) => {
      request(url, { method: 'POST', headers }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
    const { response } = this;
    onTestFinished(() => void response.destroy());
    expect(response.statusCode).toBe(200);
    this.state = {};
    const lines = createInterface(response).on('error', () => {});
    lines.on('line', (line) => {
      if (!line.startsWith('data: ')) return;
      this.state = JSON.parse(line.slice('data: '.length));
      this.events.push(...this.state.events);
    });
    await expect.poll(() => this.state.isConnecting).toBe(false);
    return this;
  }

  /** One field of all events that have it. */
  all(field: string): Json[] {
    return this.events.flatMap((event) => event[field] ?? []);
  }
}

/** The number of a server's monitors and subscribers. */
export function streamsOn(server: RespdServer): number {
  return String(server.call('CLIENT', 'LIST')).match(/ flags=\w*[OP]/g)?.length ?? 0;
}
