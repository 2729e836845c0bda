/** `respd doctor`. It is bundled with the client, apart from the server. src/doctor has the checks. */
import { examine } from '../../doctor/examine.js';
import { applyEnvironment } from '../client/environment.js';
import type { Stdio } from '../client/stdio.js';
import { hideSecretArguments } from '../process-arguments.js';
import { UsageError } from '../usage-error.js';
import { DOCTOR_USAGE, parseDoctorOptions } from './doctor-options.js';
import { readNodes } from './read-nodes.js';
import { reportText } from './report-text.js';

/** As in plugins for Nagios. */
const EXIT_STATUS = { ok: 0, warning: 1, critical: 2, unknown: 3 };

/** @returns the exit status */
export async function runDoctor(args: readonly string[], stdio: Stdio): Promise<number> {
  hideSecretArguments();
  try {
    const options = parseDoctorOptions(args, stdio.env);
    if (options.client.wantsHelp) {
      stdio.stdout.write(DOCTOR_USAGE);
      return 0;
    }
    await applyEnvironment(options.client, stdio);
    const report = examine(await readNodes(options), options.ignored);
    stdio.stdout.write(
      options.client.format === 'json' ? `${JSON.stringify(report)}\n` : reportText(report),
    );
    return EXIT_STATUS[report.status];
  } catch (error) {
    // An uncaught error would give status 1, which means a warning.
    stdio.stderr.write(
      `respd doctor: ${error instanceof UsageError ? error.message : (error as Error).stack}\n`,
    );
    return EXIT_STATUS.unknown;
  }
}
