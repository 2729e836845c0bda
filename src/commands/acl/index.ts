/** ACL: the container of its subcommands. */
import type { CommandSpec } from '../../server/api/command.js';
import { helpCommand } from '../server/help.js';
import { load, save } from './files.js';
import { log } from './log.js';
import { cat, dryRun, genPass } from './questions.js';
import { delRole, getRole, roles, setRole } from './roles.js';
import { delUser, getUser, list, setUser, users, whoAmI } from './users.js';

const HELP = [
  'CAT [<category>]',
  '    Return all category names, or the commands in <category>.',
  'DELROLE <rolename> [<rolename> ...]',
  '    Delete roles that no user has.',
  'DELUSER <username> [<username> ...]',
  '    Delete users and close their connections.',
  'DRYRUN <username> <command> [<arg> ...]',
  '    Check whether the user may run the command, without running it.',
  'GETROLE <rolename>',
  "    Return a role's permissions and users.",
  'GETUSER <username>',
  "    Return a user's flags, password hashes and permissions.",
  'GENPASS [<bits>]',
  '    Generate a random password of <bits> bits (default: 256), in hexadecimal.',
  'LIST',
  '    Return all users with their rules, in ACL file syntax.',
  'LOAD',
  '    Replace all users with those in the ACL file.',
  'LOG [<count> | RESET]',
  '    Return recent denied commands and failed logins; RESET clears them.',
  'ROLES',
  '    Return the names of all roles.',
  'SAVE',
  '    Write all users to the ACL file.',
  'SETROLE <rolename> [<rule> ...]',
  '    Apply rules to a role, creating the role if needed.',
  'SETUSER <username> <attribute> [<attribute> ...]',
  '    Apply rules to a user, creating the user if needed.',
  'USERS',
  '    Return the names of all users.',
  'WHOAMI',
  '    Return the user that this connection is logged in as.',
];

export const acl: CommandSpec = {
  name: 'acl',
  summary: 'Manages users and their permissions.',
  since: '6.0.0',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: ['sentinel'],
  reply: 'any',
  subcommands: [
    cat,
    delRole,
    delUser,
    dryRun,
    genPass,
    getRole,
    getUser,
    helpCommand('ACL', '6.0.0', [], HELP),
    list,
    load,
    log,
    roles,
    save,
    setRole,
    setUser,
    users,
    whoAmI,
  ],
};
