/** The output of the client's --help and --version. */
import { REDIS_VERSION, RESPD_VERSION } from '../../platform/version.js';
import type { Program } from './client-options.js';

/** Scripts read the second word as the Redis version. */
export function versionText(program: Program): string {
  return `${program.replace(' ', '-')} ${REDIS_VERSION} (respd ${RESPD_VERSION})\n`;
}

export function usageText(program: Program): string {
  const status =
    program === 'respd cli'
      ? 'Cluster redirections are followed. The exit status is 1 if any command failed.'
      : 'The exit status is 1 if the connection fails, and with -e after an error reply.';
  return `Usage: ${program} [OPTION ...] [COMMAND ...]

Runs COMMAND. Without one, reads commands from standard input or an interactive prompt.

Connection:
  -u URL              redis://user:password@host:port/db, rediss://... or unix:///path
  -h HOST, -p PORT    server address (default: 127.0.0.1 and 6379); -4 or -6 prefers an IP version
  -s PATH             connect to a Unix socket
  -t SECONDS          connection timeout
  -a PASSWORD         password, also read from REDISCLI_AUTH; --askpass prompts for it
  --user NAME         ACL user
  --no-auth-warning   do not warn about a password on the command line
  -n DB               database number
  --name NAME         client name
  -2, -3              use RESP2 (the default) or RESP3
  -c                  follow cluster redirections
  --tls               use TLS, with --cacert FILE, --cacertdir DIR, --cert FILE, --key FILE,
                      --sni NAME, --insecure, --tls-ciphers LIST and --tls-ciphersuites LIST

Input:
  -r COUNT            repeat the command; -1 repeats it until interrupted
  -i SECONDS          pause between repetitions, scans or samples
  -x                  read the last argument from standard input
  -X TAG              replace the argument TAG with standard input
  --quoted-input      resolve quotes and escapes in the arguments
  --eval FILE         run a Lua script: --eval FILE KEY ... , ARG ...
  -e                  stop at an error reply, with exit status 1

Output:
  --raw, --no-raw     print bare values (the default in a pipe), or values with their types
  -d STRING, -D STRING  delimiters of raw output: between elements, and after a reply
  --csv               print each reply as a line of CSV
  --json              print each reply as a line of JSON; implies RESP3
  --quoted-json       the same, with non-ASCII bytes escaped
  --show-pushes yes|no  print RESP3 push messages

Tools:
  --scan              list keys; --pattern GLOB or --quoted-pattern GLOB filters them, and
                      --count N sets the batch size
  --bigkeys           find the keys with the most elements
  --memkeys           find the keys that use the most memory; see also --memkeys-samples N
  --hotkeys           find the most used keys; needs an LFU maxmemory-policy
  --keystats          report key sizes and their distribution; see also --keystats-samples N,
                      --top N, and --cursor N to resume after Ctrl-C
  --stat              print server statistics every second
  --latency           measure PING round trips; --latency-history restarts every 15 seconds
  --pipe              send standard input, in RESP, to the server; see also --pipe-timeout SECONDS
  --rdb FILE          download an RDB file; --functions-rdb FILE downloads only the functions
  --export FILE       write the keys of a database, or those of --pattern GLOB, to a data file
  --import FILE       load such a file; --replace overwrites existing keys
  --delete            delete the keys of --pattern GLOB, after showing their number and asking
  --yes               do not ask before --delete
  --cluster help      list the cluster management commands

${status}
`;
}
