/**
 * Issues X.509 certificates (RFC 5280) with P-256 keys. node:crypto generates the keys and signs,
 * but cannot write a certificate, so the few DER structures that one needs are encoded here.
 */
import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';

export interface Issued {
  readonly commonName: string;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
  /** The certificate in PEM format. */
  readonly pem: string;
}

export interface Validity {
  readonly from: Date;
  readonly to: Date;
}

const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  // These depend on the structure in which they occur.
  keyIdentifier: 0x80,
  dnsName: 0x82,
  ipAddress: 0x87,
  version: 0xa0,
  extensions: 0xa3,
} as const;

/** Object identifiers, in their encoded form. */
const OID = {
  commonName: '550403',
  subjectKeyIdentifier: '551d0e',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  authorityKeyIdentifier: '551d23',
  extKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
  ecdsaWithSha256: '2a8648ce3d040302',
} as const;

/** Key usages as bit strings: the number of unused bits, and then the bits. */
const KEY_CERT_SIGN = Buffer.of(2, 0x04);
const DIGITAL_SIGNATURE = Buffer.of(7, 0x80);
const VERSION_3 = Buffer.of(2);
const SERIAL_BYTES = 16;
const KEY_ID_BYTES = 20;
const FIRST_GENERALIZED_YEAR = 2050;

/** Creates a self-signed CA. */
export function issueAuthority(commonName: string, validity: Validity): Issued {
  return issue(commonName, validity, [
    extension('basicConstraints', sequence(isTrue()), true),
    extension('keyUsage', der(TAG.bitString, KEY_CERT_SIGN), true),
  ]);
}

/**
 * Creates a certificate for TLS servers and clients. The first host name is its common name.
 * @param addresses IP addresses of 4 or 16 bytes
 */
export function issueForHosts(
  authority: Issued,
  validity: Validity,
  hostNames: readonly [string, ...string[]],
  addresses: readonly Buffer[],
): Issued {
  const altNames = [
    ...hostNames.map((name) => der(TAG.dnsName, Buffer.from(name))),
    ...addresses.map((address) => der(TAG.ipAddress, address)),
  ];
  const extensions = [
    extension('basicConstraints', sequence(), true),
    extension('keyUsage', der(TAG.bitString, DIGITAL_SIGNATURE), true),
    extension('extKeyUsage', sequence(oid('serverAuth'), oid('clientAuth'))),
    extension('subjectAltName', sequence(...altNames)),
  ];
  return issue(hostNames[0], validity, extensions, authority);
}

function issue(
  commonName: string,
  validity: Validity,
  extensions: readonly Buffer[],
  authority?: Issued,
): Issued {
  const subject = { commonName, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
  const issuer = authority ?? subject;
  const algorithm = sequence(oid('ecdsaWithSha256'));
  // Strict verification, the default of Python 3.13, requires both identifiers.
  const identifiers = [
    extension('subjectKeyIdentifier', der(TAG.octetString, keyId(subject.publicKey))),
    extension('authorityKeyIdentifier', sequence(der(TAG.keyIdentifier, keyId(issuer.publicKey)))),
  ];
  const signed = sequence(
    der(TAG.version, der(TAG.integer, VERSION_3)),
    // The first byte makes the serial number positive, and its encoding minimal.
    der(TAG.integer, Buffer.of(1), randomBytes(SERIAL_BYTES)),
    algorithm,
    distinguishedName(issuer.commonName),
    sequence(time(validity.from), time(validity.to)),
    distinguishedName(commonName),
    publicKeyInfo(subject.publicKey),
    der(TAG.extensions, sequence(...extensions, ...identifiers)),
  );
  const signature = der(TAG.bitString, Buffer.of(0), sign('sha256', signed, issuer.privateKey));
  const lines = sequence(signed, algorithm, signature)
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return { ...subject, pem: `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n` };
}

function publicKeyInfo(key: KeyObject): Buffer {
  return key.export({ type: 'spki', format: 'der' });
}

function keyId(key: KeyObject): Buffer {
  return createHash('sha256').update(publicKeyInfo(key)).digest().subarray(0, KEY_ID_BYTES);
}

function distinguishedName(commonName: string): Buffer {
  const attribute = sequence(oid('commonName'), der(TAG.utf8String, Buffer.from(commonName)));
  return sequence(der(TAG.set, attribute));
}

function extension(name: keyof typeof OID, value: Buffer, isCritical = false): Buffer {
  return sequence(oid(name), ...(isCritical ? [isTrue()] : []), der(TAG.octetString, value));
}

function time(date: Date): Buffer {
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, '');
  return date.getUTCFullYear() < FIRST_GENERALIZED_YEAR
    ? der(TAG.utcTime, Buffer.from(text.slice(2)))
    : der(TAG.generalizedTime, Buffer.from(text));
}

function isTrue(): Buffer {
  return der(TAG.boolean, Buffer.of(0xff));
}

function oid(name: keyof typeof OID): Buffer {
  return der(TAG.oid, Buffer.from(OID[name], 'hex'));
}

function sequence(...elements: Buffer[]): Buffer {
  return der(TAG.sequence, ...elements);
}

/** One DER element: its tag, the length of its content, and the content. */
function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  if (content.length < 0x80) return Buffer.concat([Buffer.of(tag, content.length), content]);
  const length: number[] = [];
  for (let rest = content.length; rest > 0; rest >>= 8) length.unshift(rest & 0xff);
  return Buffer.concat([Buffer.of(tag, 0x80 | length.length, ...length), content]);
}
