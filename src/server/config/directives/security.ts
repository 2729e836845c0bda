/** Security directives: passwords, ACLs, and access to dangerous commands. */
import { LONG_MAX } from '../c-numbers.js';
import { integer, oneOf, optionalText, secretFile, text } from '../types/scalar.js';

const WHO = ['no', 'yes', 'local'] as const;

export const securityDirectives = {
  requirepass: optionalText({
    about: 'The password of the default user. requirepass-file PATH reads it from a file.',
    sensitive: true,
  }),
  'requirepass-file': secretFile('requirepass'),
  aclfile: text('', {
    about: 'A file that defines the ACL users, instead of user lines in this file.',
    immutable: true,
  }),
  'acllog-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    about: 'The maximum number of entries in the ACL log.',
  }),
  'acl-pubsub-default': oneOf(['allchannels', 'resetchannels'], 'resetchannels', {
    about: 'The initial pub/sub permissions of a new user: allchannels, or resetchannels for none.',
  }),
  'enable-protected-configs': oneOf(WHO, 'no', {
    about: 'Allows CONFIG SET of dir and dbfilename: no, yes, or local for only local connections.',
    immutable: true,
  }),
  'enable-debug-command': oneOf(WHO, 'no', {
    about: 'Allows the DEBUG command: no, yes, or local for only local connections.',
    immutable: true,
  }),
  'enable-module-command': oneOf(WHO, 'no', {
    about: 'Allows MODULE LOAD and MODULE UNLOAD: no, yes, or local for only local connections.',
    note: 'respd cannot load C modules, so MODULE LOAD fails in any case.',
    immutable: true,
  }),
};
