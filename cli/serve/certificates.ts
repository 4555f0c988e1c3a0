/** Creates a certificate authority and the server and client certificates that it signs. */
// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 fails to load without this polyfill.
import 'reflect-metadata'
import { KeyObject, webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import { readRealTimeMs } from '#runtime/actor-system/engines/xstate/simulated-date'

export interface PemCertificateAndKey {
  readonly certificate: string
  readonly key: string
}
export interface ServingCertificates {
  /** The certificate authority that client certificates are verified against. */
  readonly authority: string
  readonly server: PemCertificateAndKey
}
export interface ClusterCertificates extends ServingCertificates {
  readonly client: PemCertificateAndKey
}

interface Subject {
  readonly commonName: string
  readonly organization?: string
}

const HOUR_MS = 3_600_000
const YEAR_MS = 365 * 24 * HOUR_MS
const AUTHORITY: Subject = { commonName: 'kubernetes' }
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
/** kubeadm's default. The fabric8 client cannot read an EC key without an optional library. */
const CLIENT_ALGORITHM = {
  name: 'RSASSA-PKCS1-v1_5',
  modulusLength: 2048,
  publicExponent: Uint8Array.of(1, 0, 1),
  hash: 'SHA-256',
}
const SERVER_NAMES = [
  ...['localhost', 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc'].map(
    (value) => ({ type: 'dns', value }) as const,
  ),
  ...['127.0.0.1', '::1'].map((value) => ({ type: 'ip', value }) as const),
]

/**
 * Returns PEM certificates that are valid for a year and pass strict RFC 5280 verification, which Python 3.13 requires.
 * @param client The user name and group that the client certificate authenticates.
 */
export async function generateClusterCertificates(
  client: Subject,
  now = new Date(readRealTimeMs()),
): Promise<ClusterCertificates> {
  const authorityKeys = await generateKeys()
  const issue = async (
    subject: Subject,
    keys: webcrypto.CryptoKeyPair,
    extensions: x509.Extension[],
  ): Promise<PemCertificateAndKey> => {
    const certificate = await x509.X509CertificateGenerator.create({
      subject: toDistinguishedName(subject),
      issuer: toDistinguishedName(AUTHORITY),
      notBefore: new Date(now.getTime() - HOUR_MS),
      notAfter: new Date(now.getTime() + YEAR_MS),
      publicKey: keys.publicKey,
      signingKey: authorityKeys.privateKey,
      signingAlgorithm: ALGORITHM,
      extensions: [
        ...extensions,
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey),
      ],
    })
    // client-go writes keys in these formats too.
    const type = keys.privateKey.algorithm.name === ALGORITHM.name ? 'sec1' : 'pkcs1'
    const key = KeyObject.from(keys.privateKey).export({ type, format: 'pem' }).toString()
    return { certificate: `${certificate.toString('pem')}\n`, key }
  }
  const authority = await issue(AUTHORITY, authorityKeys, [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ])
  return {
    authority: authority.certificate,
    server: await issue({ commonName: 'kube-apiserver' }, await generateKeys(), [
      ...createLeafExtensions(x509.ExtendedKeyUsage.serverAuth),
      new x509.SubjectAlternativeNameExtension(SERVER_NAMES),
    ]),
    client: await issue(
      client,
      await generateKeys(CLIENT_ALGORITHM),
      createLeafExtensions(x509.ExtendedKeyUsage.clientAuth),
    ),
  }
}

const generateKeys = (
  algorithm: webcrypto.EcKeyGenParams | webcrypto.RsaHashedKeyGenParams = ALGORITHM,
): Promise<webcrypto.CryptoKeyPair> => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])

const createLeafExtensions = (usage: x509.ExtendedKeyUsage): x509.Extension[] => [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
  new x509.ExtendedKeyUsageExtension([usage]),
]

/** The organization comes first, as in certificates that Go writes. */
const toDistinguishedName = ({ commonName, organization }: Subject): x509.JsonName => [
  ...(organization === undefined ? [] : [{ O: [organization] }]),
  { CN: [commonName] },
]
