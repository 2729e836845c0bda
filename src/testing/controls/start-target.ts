/** Starts the server or deployment of a plan. */

import { startServer } from '../../library/create-server.js';
import { DataFolder } from '../../library/data-folder.js';
import { startCluster } from '../../library/deployments/cluster.js';
import { startGroup } from '../../library/deployments/elected-group.js';
import { startSentinels } from '../../library/deployments/sentinels.js';
import type { ServerContext } from '../../library/embedded-boot.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Plan } from '../remote/descriptor.js';
import { Controller } from './controller.js';

/** @throws the errors of `createServer` */
export async function startTarget(plan: Plan, context: ServerContext): Promise<Controller> {
  const { dataFileRuns, hasCommand = false, isShared, kind, options } = plan;
  if (kind === 'cluster') return new Controller(await onDemand(startCluster)(options, context));
  if (kind === 'group') return new Controller(await onDemand(startGroup)(options, context));
  if (kind === 'sentinels') {
    const sentinels = await onDemand(startSentinels)(options, context);
    sentinels.failsBack = hasCommand;
    return new Controller(sentinels);
  }
  const folder = new DataFolder(options);
  // A private server may make a new fixture beside others, under a name of its own.
  const lacksFixture = isShared === false && options.dbfilename === undefined && !folder.hasRdb;
  if (isShared || lacksFixture) folder.expectNoOtherData(hasCommand);
  return new Controller(await startServer(options, context, { dataFileRuns, copiesAtStart: true }));
}
