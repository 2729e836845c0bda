/** All workloads. Their keys differ, so they can run at the same time. */
import { COUNTER } from './counter.js';
import type { Workload } from './history.js';
import { LIST, SCRIPT, TRANSACTION } from './lists.js';
import { LOCK } from './lock.js';
import { QUEUE } from './queue.js';

export const WORKLOADS: readonly Workload[] = [LIST, LOCK, COUNTER, QUEUE, TRANSACTION, SCRIPT];
