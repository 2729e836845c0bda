/** Runs the doctor's reads and checks on simulated machines. */
import { examine } from '../../src/doctor/examine.js';
import { readNode } from '../../src/doctor/read-node.js';
import type { Reading } from '../../src/doctor/reading.js';
import { Link } from '../../src/server/network/link.js';
import type { servers } from '../replication/group/rig.js';
import { SERVER_PORT } from '../simulation/whole-server.js';

export type Rig = Awaited<ReturnType<typeof servers>>;

/** @param edit changes INFO, for what the simulation cannot cause */
export async function read(rig: Rig, machines = rig.all, edit = (info: string) => info) {
  const readings: Reading[] = [];
  for (const machine of machines) {
    const link = new Link(machine.connect().stream);
    const send = async (...words) =>
      words[0] === 'INFO' ? edit(await link.text(...words)) : link.command(...words);
    const wanted = readings.length + 1;
    void readNode(`${machine.host.address}:${SERVER_PORT}`, send, true).then((one) =>
      readings.push(one),
    );
    await rig.until(() => readings.length === wanted);
    link.close();
  }
  return readings;
}

export async function look(...args: Parameters<typeof read>) {
  return examine(await read(...args), ['no-password']);
}
