/** The cases by the deployment that they need. Each check of the doctor has at least one. */
import { ACCESS } from './access.js';
import { DISK } from './disk.js';
import { LOAD, MEMORY } from './memory.js';
import { REPLICATION, SENTINEL } from './replication.js';

export { CLUSTER } from './cluster.js';
export { GROUP } from './group.js';
export const SERVERS = [DISK, MEMORY, LOAD, ACCESS, REPLICATION, SENTINEL].flat();
