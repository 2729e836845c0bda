/** The ACKED policy remembers where it last searched the groups, which must never change its answer. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

test('deletes an entry exactly when every group has read and acknowledged it', async () => {
  // Without the debug arena the stream keeps its objects from one command to the next.
  const client = await opened.start({ debugArena: false });
  const random = seeded(1);
  const entries = new Set<number>();
  const groups = new Map();
  const answers = new Set();
  for (let top = 1; top <= 600; top++) {
    await ask(client, `XADD s ${top} f v`);
    entries.add(top);
    const name = `g${random(4)}`;
    const group = groups.get(name);
    const recent = () => Math.max(1, top - random(25));
    const action = random(8);
    if (group === undefined) {
      groups.set(name, { last: recent(), pending: new Set() });
      await ask(client, `XGROUP CREATE s ${name} ${groups.get(name).last}`);
    } else if (action === 0) {
      groups.delete(name);
      await ask(client, `XGROUP DESTROY s ${name}`);
    } else if (action === 1) {
      group.last = recent();
      await ask(client, `XGROUP SETID s ${name} ${group.last}`);
    } else if (group.pending.size > 0) {
      await ask(client, `XACK s ${name} ${[...group.pending].join(' ')}`);
      group.pending.clear();
    } else {
      await ask(client, `XREADGROUP GROUP ${name} c STREAMS s >`);
      for (const id of entries) if (id > group.last) group.pending.add(id);
      group.last = top;
    }
    const id = recent();
    if (!entries.has(id)) continue;
    const isNeeded = [...groups.values()].some(({ last, pending }) => id > last || pending.has(id));
    expect(await ask(client, `XDELEX s ACKED IDS 1 ${id}`)).toBe(isNeeded ? '[:2]' : '[:1]');
    if (!isNeeded) entries.delete(id);
    answers.add(isNeeded);
  }
  expect(answers.size).toBe(2);
});
