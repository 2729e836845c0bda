import { expect, test, vi } from 'vitest';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const opened = new Opened();

test('INFO does not visit each of many clients, and still counts subscribers exactly', async () => {
  const rig = new WaitingRig({ 'redis-version': '8.8.0' });
  const { clients, clock, info } = rig.server;
  opened.keep({ close: () => rig.server.stop() });
  const field = (name: string) => infoNumber(info.render([]), name);
  const micros = vi.spyOn(clock, 'micros').mockReturnValue(0);
  const [first] = Array.from({ length: 200 }, () => rig.connect());
  const bytes = field('mem_clients_normal');
  expect(bytes).toBeGreaterThan(200 * 1000);

  const recount = vi.spyOn(clients.totals, 'recount');
  await rig.ask(first!, 'SUBSCRIBE a b');
  expect(field('pubsub_clients')).toBe(1);
  expect(recount).not.toHaveBeenCalled();

  micros.mockReturnValue(1e6);
  expect(field('mem_clients_normal')).toBeGreaterThan(bytes);
  expect(recount).toHaveBeenCalledOnce();
  await rig.ask(first!, 'RESET');
  expect(field('pubsub_clients')).toBe(0);
});
