/** `npx respd --exit-with-parent` started from Python, with npm and a shell between the two. */
import { expect, onTestFinished, test } from 'vitest';
import { stateOf } from '../support/children.js';
import { describeWithProgram } from '../support/programs.js';
import { run } from './project.js';

const START = `
import os, subprocess
command = 'npx respd --port any --bind 127.0.0.1 --addresses-file - --exit-with-parent --save'
npx = subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
os.write(1, npx.stdout.readline())
`;

describeWithProgram('python3', 'npx respd from Python', () => {
  // The read returns when the server has ended. Until then Python lives, and npx is a zombie.
  test.each(['npx.terminate(); npx.stdout.read()', 'npx.kill(); npx.stdout.read()', 'os._exit(0)'])(
    'ends after %s',
    async (ending) => {
      const { pid } = JSON.parse(run('python3', '-c', START + ending));
      const isRunning = () => (stateOf(pid) ?? 'Z') !== 'Z';
      onTestFinished(() => void (isRunning() && process.kill(pid, 'SIGKILL')));
      await expect.poll(isRunning).toBe(false);
    },
  );
});
