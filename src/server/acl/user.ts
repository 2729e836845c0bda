/**
 * An ACL user: its credentials, flags, selectors and roles.
 *
 * Passwords are stored only as SHA-256 digests. Authentication takes the same time whatever the
 * cause of a failure: the given password is always hashed, and compared with all of the user's
 * digests.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { USER_FLAGS, type UserFlag } from '../api/acl.js';
import type { AclUser } from '../api/client.js';
import { Permission } from './patterns.js';
import { RULE_BYTES, RuleSet } from './rule-set.js';
import type { Selector } from './selector.js';

const POINTER_BYTES = 8;

export class User extends RuleSet implements AclUser {
  isOn = false;
  /** `nopass`: any password is accepted. */
  needsNoPassword = false;
  /** Whether RESTORE skips deep payload validation for this user (`skip-sanitize-payload`). */
  skipsSanitizing = false;
  passwords: readonly Buffer[] = [];
  roles: readonly RuleSet[] = [];
  /** Its own selectors and those of its roles. Any one of them can allow a request. */
  allSelectors: readonly Selector[] = this.selectors;
  /** Whether the user has all permissions. */
  isUnlimited = false;
  /** How often the user has been disabled, or has lost a password or `nopass`. */
  revocations = 0;

  override get bytes(): number {
    const pointers = this.roles.length + this.allSelectors.length - this.selectors.length;
    return super.bytes + RULE_BYTES * this.passwords.length + POINTER_BYTES * pointers;
  }

  /** A copy to which rules can be applied before they are committed. */
  draft(): User {
    const draft = new User(this.name, this.root);
    draft.become(this);
    draft.selectors = this.selectors.map((selector) => selector.copy());
    return draft;
  }

  private losesLoginTo({ isOn, needsNoPassword, passwords }: User): boolean {
    if (!isOn) return this.isOn;
    if (needsNoPassword) return false;
    return (
      this.needsNoPassword ||
      this.passwords.some((old) => !passwords.some((kept) => kept.equals(old)))
    );
  }

  /** Takes over everything but the name from `other`, which must not be modified afterwards. */
  become(other: User): void {
    if (this.losesLoginTo(other)) this.revocations++;
    this.isOn = other.isOn;
    this.needsNoPassword = other.needsNoPassword;
    this.skipsSanitizing = other.skipsSanitizing;
    this.passwords = other.passwords;
    this.selectors = other.selectors;
    this.roles = other.roles;
    this.derivePermissions();
  }

  /** Computes `allSelectors` and `isUnlimited`, after a change of its rules or of a role. */
  derivePermissions(): void {
    const inherited = this.roles.flatMap(({ selectors }) => selectors);
    this.allSelectors = inherited.length > 0 ? this.selectors.concat(inherited) : this.selectors;
    this.isUnlimited = this.allSelectors.some(({ isUnlimited }) => isUnlimited);
  }

  /** Whether it has all commands and keys. Channels do not count, because it can grant itself those. */
  get isAdministrator(): boolean {
    return this.allSelectors.some(({ allowsAllButChannels }) => allowsAllButChannels);
  }

  /** Whether a selector grants read access to this key, whatever its commands. */
  mayRead(key: Uint8Array, db: number): boolean {
    return this.allSelectors.some(
      (selector) =>
        selector.databases?.includes(db) !== false &&
        selector.allowsKey(key, 0, key.length, Permission.Read),
    );
  }

  addPassword(digest: Buffer): void {
    if (!this.passwords.some((password) => password.equals(digest))) {
      this.passwords = [...this.passwords, digest];
    }
    this.needsNoPassword = false;
  }

  /** @returns whether the user had this password */
  removePassword(digest: Buffer): boolean {
    const others = this.passwords.filter((password) => !password.equals(digest));
    const isThere = others.length < this.passwords.length;
    this.passwords = others;
    return isThere;
  }

  clearPasswords(needsNoPassword: boolean): void {
    this.passwords = [];
    this.needsNoPassword = needsNoPassword;
  }

  get flags(): readonly UserFlag[] {
    const { isOn, needsNoPassword, skipsSanitizing } = this;
    return USER_FLAGS.filter((flag) => {
      if (flag === 'on' || flag === 'off') return isOn === (flag === 'on');
      if (flag === 'nopass') return needsNoPassword;
      return skipsSanitizing === (flag === 'skip-sanitize-payload');
    });
  }

  override toRules(): string {
    const hashes = this.passwords.map((digest) => `#${digest.toString('hex')}`);
    const roles = this.roles.length > 0 ? [`role=${this.roles.map(({ name }) => name)}`] : [];
    return [...this.flags, ...hashes, super.toRules(), ...roles].join(' ');
  }
}

const DIGEST_BYTES = 32;

/** The stored form of a password. */
export function passwordDigest(password: Uint8Array, digest = Buffer.alloc(DIGEST_BYTES)): Buffer {
  digest.write(hash('sha256', password, 'binary'), 'latin1');
  return digest;
}

/** Receives the digest of each login. */
const ATTEMPT = Buffer.alloc(DIGEST_BYTES);
/** A dummy digest for unknown users and users without a password, to keep the timing equal. */
const NO_DIGESTS = [Buffer.alloc(DIGEST_BYTES)];

/** Whether this password authenticates this user. */
export function mayLogIn(user: User | undefined, password: Uint8Array): boolean {
  const digest = passwordDigest(password, ATTEMPT);
  const known = user !== undefined && user.passwords.length > 0 ? user.passwords : NO_DIGESTS;
  let isEqual = false;
  for (const other of known) if (timingSafeEqual(digest, other)) isEqual = true;
  if (user === undefined || !user.isOn) return false;
  return user.needsNoPassword || (isEqual && known !== NO_DIGESTS);
}
