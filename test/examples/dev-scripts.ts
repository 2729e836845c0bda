/** Uses the `npm run dev` of each example as its README describes. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { freePort } from '../support/ports.js';
import type { Project } from './project.js';

export type DevCheck = (project: Project) => Promise<void>;

/** Starts a web application on a free port, which it reads from `variable`. */
async function serve(project: Project, variable = 'PORT') {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const output = project.startDev(`${variable}=${port}`);
  await expect.poll(output).toContain(url);
  return { url, output };
}

export const keepsCart: DevCheck = async (project) => {
  const { url } = await serve(project);
  const added = await fetch(`${url}/cart`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"item": "tea"}',
  });
  const cookie = added.headers.getSetCookie()[0].split(';')[0];
  await added.text(); // The session is saved before the body ends.
  expect(await (await fetch(`${url}/cart`, { headers: { cookie } })).json()).toEqual(['tea']);
};

export const deliversWebhook: DevCheck = async (project) => {
  const port = await freePort();
  const receiver = createServer().listen(port, '127.0.0.1');
  onTestFinished(() => void receiver.close());
  await expect.poll(project.startDev()).toContain('Waiting for webhooks');
  project.run('npm', 'run', 'send', '--', `http://127.0.0.1:${port}/hook`);
  const [request, response] = await once(receiver, 'request');
  expect(await json(request)).toMatchObject({ type: 'ping' });
  response.end();
};

export const shortensLink: DevCheck = async (project) => {
  const { url } = await serve(project, 'FLASK_RUN_PORT');
  const body = new URLSearchParams({ url: `${url}/target` });
  const { code } = await (await fetch(`${url}/links`, { method: 'POST', body })).json();
  const visit = await fetch(`${url}/${code}`, { redirect: 'manual' });
  expect(visit.headers.get('location')).toBe(`${url}/target`);
};

export const searchesSeed: DevCheck = async (project) => {
  const { url, output } = await serve(project);
  const found = await (await fetch(`${url}/products?text=running&maxPrice=100`)).json();
  expect(found.map(({ name }) => name)).toEqual(['Running socks', 'Road running shoes']);
  const webUi = /web UI is at (\S+)/.exec(output())![1];
  expect(await (await fetch(webUi)).text()).toContain('<title>');
};

export const servesRate: DevCheck = async (project) => {
  const { url } = await serve(project);
  expect(await (await fetch(`${url}/rates/usd`)).json()).toEqual({ rate: 1.1 });
};
