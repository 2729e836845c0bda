/**
 * A minimal RESP client: single commands on a new connection (`ask`) or a persistent one (`Line`),
 * and bulk load (`drive`).
 *
 * On each of several connections, `drive` sends a batch, waits for its replies, and sends the next.
 * The server therefore sees the traffic of pipelining clients rather than permanently full socket
 * buffers, and both servers get the same bytes.
 */
import { createConnection } from 'node:net';
import { connect as connectTls } from 'node:tls';

const DIGIT_0 = 48;
const MAX_ERROR_CHARS = 200;

/**
 * Encodes a command as RESP.
 * @param {string[]} args
 * @returns {string}
 */
export function encode(args) {
  const parts = args.map((arg) => `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`);
  return `*${args.length}\r\n${parts.join('')}`;
}

/**
 * Sends one command on a new connection.
 * @param {number} port
 * @param {string[]} args
 * @returns {Promise<string>} the first chunk of the reply, such as '+PONG\r\n'
 */
export function ask(port, args) {
  return new Promise((resolve, reject) => {
    const socket = createConnection({ port, host: '127.0.0.1' }, () => socket.write(encode(args)));
    socket.once('data', (chunk) => {
      socket.destroy();
      resolve(chunk.toString('latin1'));
    });
    socket.once('error', reject);
    socket.once('close', () => reject(new Error(`${args[0]}: the server closed the connection.`)));
  });
}

/** An integer in a reply to INFO. @param {string} info @param {string} name */
export function field(info, name) {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1] ?? Number.NaN);
}

/**
 * A persistent connection for sequential commands, which spares the server an accept per command.
 */
export class Line {
  /** @param {number} port @returns {Promise<Line>} */
  static open(port) {
    return new Promise((resolve, reject) => {
      const socket = createConnection({ port, host: '127.0.0.1', noDelay: true });
      socket.once('connect', () => resolve(new Line(socket)));
      socket.once('error', reject);
    });
  }

  /** @param {import('node:net').Socket} socket */
  constructor(socket) {
    this.socket = socket;
  }

  /**
   * @param {string[]} args
   * @returns {Promise<string>} the first chunk of the reply
   */
  ask(args) {
    return new Promise((resolve, reject) => {
      const { socket } = this;
      const onClose = () => reject(new Error(`${args[0]}: the server closed the connection.`));
      socket.once('close', onClose);
      socket.once('data', (chunk) => {
        socket.off('close', onClose);
        resolve(chunk.toString('latin1'));
      });
      socket.write(encode(args));
    });
  }

  close() {
    this.socket.destroy();
  }
}

/**
 * A command that is sent many times with different numbers.
 *
 * Each run of '#' in `args` is a placeholder for a zero-padded number. `numbers` has one function
 * per placeholder, which maps the command's index to that number. A single function serves all
 * placeholders.
 */
export class Template {
  /**
   * @param {string[] | string} args a command, or several already encoded commands
   * @param {((index: number) => number)[]} [numbers]
   */
  constructor(args, numbers = [(index) => index]) {
    const text = typeof args === 'string' ? args : encode(args);
    this.bytes = Buffer.from(text);
    /** Replies per request, as ReplyCounter counts them. */
    this.replies = 1;
    /** @type {{ end: number, digits: number, number: (index: number) => number }[]} */
    this.places = [];
    for (const match of text.matchAll(/#+/g)) {
      const digits = match[0].length;
      const number = numbers[Math.min(this.places.length, numbers.length - 1)];
      this.places.push({ end: match.index + digits, digits, number });
    }
  }

  /**
   * Commands `from` to `from + count - 1`, one after the other.
   * @param {number} from
   * @param {number} count
   */
  batch(from, count) {
    const size = this.bytes.length;
    const out = Buffer.allocUnsafe(size * count);
    for (let i = 0; i < count; i++) {
      const start = i * size;
      this.bytes.copy(out, start);
      for (const { end, digits, number } of this.places) {
        writeDigits(out, start + end, digits, number(from + i));
      }
    }
    return out;
  }
}

/**
 * @param {Buffer} out
 * @param {number} end just after the last digit
 * @param {number} digits
 * @param {number} number
 */
function writeDigits(out, end, digits, number) {
  let rest = number;
  for (let at = end - 1; at >= end - digits; at--) {
    const tens = Math.floor(rest / 10);
    out[at] = DIGIT_0 + rest - tens * 10;
    rest = tens;
  }
}

/**
 * Counts replies across arbitrary chunk boundaries. An array's header and each of its elements
 * count separately.
 */
export class ReplyCounter {
  type = 0;
  length = 0;
  isNull = false;
  bodyLeft = 0;
  count = 0;
  /** The first error reply, or '' */
  error = '';
  errorDone = false;

  /** @param {Buffer} chunk */
  push(chunk) {
    let at = 0;
    while (at < chunk.length) {
      if (this.bodyLeft > 0) {
        const taken = Math.min(this.bodyLeft, chunk.length - at);
        this.bodyLeft -= taken;
        at += taken;
        if (this.bodyLeft === 0) this.count++;
      } else if (this.type === 0) {
        this.type = chunk[at++];
        this.length = 0;
        this.isNull = false;
      } else {
        this.#lineByte(chunk[at++]);
      }
    }
  }

  /** @param {number} byte */
  #lineByte(byte) {
    if (byte === 0x0a) {
      if (this.type === 0x24 && !this.isNull) this.bodyLeft = this.length + 2;
      else this.count++;
      if (this.type === 0x2d) this.errorDone = true;
      this.type = 0;
    } else if (this.type === 0x24) {
      if (byte === 0x2d) this.isNull = true;
      else if (byte >= DIGIT_0) this.length = this.length * 10 + byte - DIGIT_0;
    } else if (this.type === 0x2d && !this.errorDone && this.error.length < MAX_ERROR_CHARS) {
      this.error += String.fromCharCode(byte);
    }
  }
}

/**
 * What `drive` needs of a Template. A batch may be in parts, which saves copying large values.
 * @typedef {{ replies: number, batch: (from: number, count: number) => Buffer | Buffer[] }} Requests
 */

/**
 * Sends commands until `total` have been answered, or `performance.now()` reaches `until`.
 * @param {object} plan
 * @param {number} plan.port
 * @param {number} plan.connections
 * @param {number} plan.depth commands in flight per connection
 * @param {number} plan.total
 * @param {Requests} plan.template
 * @param {Buffer} [plan.ca] connects with TLS, and trusts this certificate
 * @param {boolean} [plan.allowsErrors] continues after error replies
 * @param {number} [plan.until]
 * @param {AbortSignal} [plan.signal] stops the load early
 * @param {number} [plan.perSecond] rate limit in commands per second
 * @param {(sentAt: number) => void} [plan.onBatch] is called when a batch has all its replies
 * @returns {Promise<{ sent: number, seconds: number }>} rejects on an error reply
 */
export async function drive(plan) {
  const {
    connections,
    depth,
    total,
    template,
    until = Infinity,
    signal,
    perSecond = Infinity,
  } = plan;
  const started = performance.now();
  let sent = 0;
  /** @returns {Batch | undefined} */
  const nextBatch = () => {
    const count = Math.min(depth, total - sent);
    if (count <= 0 || performance.now() >= until || signal?.aborted) return undefined;
    sent += count;
    return { bytes: template.batch(sent - count, count), replies: count * template.replies };
  };
  /** Milliseconds until the rate limit allows the next batch. */
  const wait = () => (sent / perSecond) * 1000 - (performance.now() - started);
  const line = () => driveOne(plan, nextBatch, wait);
  const lines = Array.from({ length: connections }, line);
  await Promise.all(lines);
  return { sent, seconds: (performance.now() - started) / 1000 };
}

/** @typedef {{ bytes: Buffer | Buffer[], replies: number }} Batch */

/**
 * @param {{ port: number, ca?: Buffer, allowsErrors?: boolean, onBatch?: (sentAt: number) => void }} plan
 * @param {() => Batch | undefined} nextBatch
 * @param {() => number} wait
 * @returns {Promise<void>}
 */
function driveOne({ port, ca, allowsErrors, onBatch }, nextBatch, wait) {
  return new Promise((resolve, reject) => {
    const counter = new ReplyCounter();
    const address = { port, host: '127.0.0.1' };
    const socket = (ca ? connectTls({ ...address, ca }) : createConnection(address)).setNoDelay();
    let expected = 0;
    let sentAt = 0;
    const send = () => {
      const ms = wait();
      if (ms >= 1) {
        setTimeout(send, ms);
        return;
      }
      const batch = nextBatch();
      if (batch === undefined) {
        socket.destroy();
        resolve();
        return;
      }
      expected += batch.replies;
      if (onBatch) sentAt = performance.now();
      if (Array.isArray(batch.bytes)) {
        socket.cork();
        for (const part of batch.bytes) socket.write(part);
        socket.uncork();
      } else socket.write(batch.bytes);
    };
    socket.once('connect', send);
    socket.on('data', (/** @type {Buffer} */ chunk) => {
      counter.push(chunk);
      if (counter.errorDone && !allowsErrors)
        socket.destroy(new Error(`The server answered: ${counter.error}`));
      else if (counter.count === expected) {
        onBatch?.(sentAt);
        send();
      }
    });
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('The server closed the connection under load.')));
  });
}
