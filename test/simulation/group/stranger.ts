/** A member of another group of the same name, which is far ahead, and is pointed at this group by mistake. */
import { GroupFile } from '../../../src/formats/group-file.js';
import { formatGroupRecord } from '../../../src/formats/group-record.js';
import { encodeCommand } from '../../support/resp-client.js';
import type { Network } from '../network.js';
import { SERVER_PORT } from '../ports.js';
import { WholeServer } from '../whole-server.js';
import type { Host } from '../world.js';

const POSITION = { term: 1000, offset: 1 };
const ID = 'ffff';

export class Stranger extends WholeServer {
  constructor(network: Network, host: Host) {
    super(network, host, { 'replica-announce-port': SERVER_PORT });
  }

  /** Starts it afresh. */
  join(master: Host, seat: number): void {
    const { directives, disk } = this;
    const group = { name: 'orders', seat, size: 3 };
    for (const path of disk.paths()) disk.delete(path);
    const saved = {
      promise: POSITION.term,
      id: ID,
      mark: { file: 'aof', position: POSITION },
    } as const;
    new GroupFile(disk, () => '/').save(group, saved);
    const record = formatGroupRecord({ name: group.name, id: ID, position: POSITION });
    disk.put('/appendonly.aof', `${encodeCommand(['SET', 'foreign', '1'])}#GROUP:${record}\r\n`);
    Object.assign(directives, { 'synchronous-group': group });
    this.master = master;
    this.start();
  }
}
