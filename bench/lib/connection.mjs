/** Sends batches of commands and collects their replies. Strings are returned as Buffers. */
import { createConnection } from 'node:net';
import RedisParser from 'redis-parser';

export class Connection {
  /** @param {number} port */
  constructor(port) {
    /** @type {unknown[]} */
    this.replies = [];
    this.expected = 0;
    this.done = () => {};
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: (/** @type {unknown} */ reply) => this.take(reply),
      returnError: (/** @type {unknown} */ error) => this.take(error),
    });
    this.socket = createConnection({ port, host: '127.0.0.1', noDelay: true });
    this.socket.on('data', (/** @type {Buffer} */ chunk) => parser.execute(chunk));
  }

  /** @param {unknown} reply */
  take(reply) {
    this.replies.push(reply);
    if (this.replies.length === this.expected) this.done();
  }

  /** @param {(string | Buffer)[][]} commands @returns {Promise<unknown[]>} */
  send(commands) {
    this.replies = [];
    this.expected = commands.length;
    return new Promise((resolve) => {
      this.done = () => resolve(this.replies);
      this.socket.cork();
      let text = '';
      for (const args of commands) {
        text += `*${args.length}\r\n`;
        for (const arg of args) {
          text += `$${Buffer.byteLength(arg)}\r\n`;
          if (typeof arg === 'string') text += `${arg}\r\n`;
          else {
            this.socket.write(text);
            this.socket.write(arg);
            text = '\r\n';
          }
        }
      }
      this.socket.write(text);
      this.socket.uncork();
    });
  }

  close() {
    this.socket.destroy();
  }
}
