/** How the emulated server's scripts differ in their numbers, their cache and their errors. */
import type { ScriptFailure } from '../../lua/host/engine.js';
import type { ScriptDialect } from '../../server/api/emulation.js';
import { isAmong } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { SCRIPT_ERRORS } from '../../server/scripting/script-calls.js';
import { formatDouble17g } from '../../text/double.js';
import { errorTextsOf } from './error-texts.js';

const NO_ARGUMENTS = 'Please specify at least one argument for';
const BAD_ARGUMENTS = 'arguments must be strings or integers';
/** The errors of `redis.call` for its own arguments. */
const ARGUMENT_ERRORS = {
  own: [`${NO_ARGUMENTS} this redis lib call`, `Lua redis lib command ${BAD_ARGUMENTS}`],
  redis6: [`${NO_ARGUMENTS} redis.call()`, `Lua redis() command ${BAD_ARGUMENTS}`],
  valkey: [`${NO_ARGUMENTS} this call`, `Command ${BAD_ARGUMENTS}`],
};
const STATE_ERROR = /^(MISCONF|OOM|READONLY) /;

export function scriptDialectOf(server: EmulatedServer): ScriptDialect {
  const isRedis6 = isAmong(server, 'before redis 7.0');
  const isRecent = isAmong(server, 'redis 7.4, valkey 8.0');
  const isValkey = isAmong(server, 'valkey 8.0');
  const { inScript } = errorTextsOf(server);
  const ours = [...ARGUMENT_ERRORS.own, SCRIPT_ERRORS.arity, SCRIPT_ERRORS.forbidden];
  const theirs = [
    ...ARGUMENT_ERRORS[isRedis6 ? 'redis6' : isValkey ? 'valkey' : 'own'],
    inScript.arity,
    inScript.forbidden,
    inScript.unknown,
  ];

  function errorOf({ isCounted, line, source, text }: ScriptFailure, name: string): string {
    const message = text.replace(/^ERR /, '');
    const refusal = theirs[ours.indexOf(message)] ?? theirs.find((one) => one === message);
    if (isRedis6) {
      const ofCall = isCounted && STATE_ERROR.test(text) ? `-${text}` : refusal;
      const cause = ofCall ? `${source}: ${line}: ${ofCall}` : isCounted ? text : message;
      return `ERR Error running script (call to f_${name}): ${source}:${line}: ${cause}`;
    }
    const isLogLevel = isRecent && message === 'Invalid debug level.';
    const cause = refusal ? `ERR ${refusal}` : isLogLevel ? 'ERR Invalid log level.' : text;
    const script = isAmong(server, 'valkey 9.1') ? '' : `${name}, `;
    return `${cause} script: ${script}on ${source}:${line}.`;
  }

  return {
    isRedis6,
    keepsAll: !isRecent,
    formatNumber: isAmong(server, 'redis 7.2') ? undefined : formatDouble17g,
    errorOf,
  };
}
