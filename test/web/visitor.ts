/** HTTP clients for the tests of the web UI's API. */
import { request as httpRequest } from 'node:http';

// biome-ignore lint/suspicious/noExplicitAny: the assertions check its shape
export type Json = any;

interface Answer {
  status: number;
  headers: Record<string, string | string[] | undefined>;
  text: string;
}

/** One request; unlike fetch it may name any Host. */
export function ask(
  port: number,
  path: string,
  { headers = {}, method = 'GET', body = '' }: Partial<Request> = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const options = { port, host: '127.0.0.1', path, headers, method };
    const request = httpRequest(options, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString();
        resolve({ status: response.statusCode!, headers: response.headers, text });
      });
    });
    request.on('error', reject);
    request.end(body);
  });
}

export interface Request {
  headers: Record<string, string>;
  method: string;
  body: string;
}

/** A minimal browser that keeps a cookie. */
export class Visitor {
  cookie = '';

  constructor(private readonly port: number) {}

  async ask(path: string, request: Partial<Request> = {}): Promise<Answer & { json: Json }> {
    const headers = { ...request.headers, ...(this.cookie ? { cookie: this.cookie } : {}) };
    const answer = await ask(this.port, `/api/${path}`, { ...request, headers });
    const set = answer.headers['set-cookie']?.[0];
    if (set !== undefined) this.cookie = set.split(';')[0]!;
    return { ...answer, json: JSON.parse(answer.text) };
  }

  post(path: string, body: unknown) {
    const headers = { 'content-type': 'application/json' };
    return this.ask(path, { method: 'POST', headers, body: JSON.stringify(body) });
  }

  login(user: string, password: string) {
    return this.ask('login', { method: 'POST', body: JSON.stringify({ user, password }) });
  }
}
