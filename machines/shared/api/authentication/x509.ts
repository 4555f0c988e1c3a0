/** Reads PKCS #10 certificate requests and X.509 certificates. Signatures are not verified. */

import type { AsnType, BaseStringBlock, ObjectIdentifier } from 'asn1js'
import { fromBER } from 'asn1js'
import { tryCall } from '#actor-model/base/try-call'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { decodeBase64 } from '#base/encoding/base64'
import { parseTime } from '#base/time/time'
import type { ApiObject, certificates } from '#protocol/objects'

export const SIGNING_REQUESTS = 'certificatesigningrequests.certificates.k8s.io'
export type SigningRequest = ApiObject & Pick<certificates.CertificateSigningRequest, 'spec' | 'status'>

export const COMMON_NAME_OID = '2.5.4.3'
export const SUBJECT_ALT_NAME_OID = '2.5.29.17'
const ORGANIZATION_OID = '2.5.4.10'
const EXTENSION_REQUEST_OID = '1.2.840.113549.1.9.14'
const ALT_NAME_TYPES: Readonly<Record<number, AltNameType>> = { 1: 'email', 2: 'DNS', 6: 'URI', 7: 'IP' }

export type AltNameType = 'DNS' | 'email' | 'IP' | 'URI'
export interface CertificateRequest {
  readonly commonName: string
  readonly organizations: readonly string[]
  readonly subject: AsnType
  readonly publicKey: AsnType
  readonly altNames: readonly { readonly type: AltNameType; readonly value: AsnType }[]
}

const getChildren = (node: AsnType | undefined): readonly AsnType[] =>
  node?.idBlock.isConstructed ? ((node.valueBlock as { value?: AsnType[] }).value ?? []) : []
const getContents = ({ valueBeforeDecodeView, idBlock, lenBlock }: AsnType): Uint8Array =>
  valueBeforeDecodeView.slice(idBlock.blockLength + lenBlock.blockLength)

/** Returns the last element of each attribute or extension that starts with the OID. */
const findByOid = (entries: readonly AsnType[], oid: string): readonly AsnType[] =>
  entries
    .map(getChildren)
    .flatMap((fields) =>
      (fields[0] as Partial<ObjectIdentifier> | undefined)?.getValue?.() === oid ? fields.slice(-1) : [],
    )

function decodeDer(bytes: Uint8Array): AsnType | undefined {
  const decoded = tryCall(() => fromBER(Uint8Array.from(bytes)))
  return decoded === undefined || decoded.offset < 0 ? undefined : decoded.result
}

/** Returns the signed fields of the first PEM block in a base64-encoded API field. */
function getSignedFields(field: string | undefined): readonly AsnType[] {
  const pem = new TextDecoder().decode(decodeBase64(field ?? '').bytes)
  return decodeSignedFields(/^-----BEGIN [A-Z ]+-----([^-]*)/m.exec(pem)?.[1] ?? '')
}

const decodeSignedFields = (pemBody: string): readonly AsnType[] =>
  getChildren(getChildren(decodeDer(decodeBase64(pemBody.replace(/\s/g, '')).bytes))[0])

/** A certificate has at least a serial number, an algorithm, an issuer, a validity, a subject and a key. */
const MIN_CERTIFICATE_FIELDS = 6

/** Whether any block of a webhook's `caBundle` is a certificate, as `AppendCertsFromPEM` requires. */
export const hasValidCaBundle = memoizeByIdentity(({ caBundle }: { readonly caBundle?: string }): boolean => {
  const pem = new TextDecoder().decode(decodeBase64(caBundle ?? '').bytes)
  const blocks = [...pem.matchAll(/^-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/gm)]
  return blocks.some(([, body = '']) => decodeSignedFields(body).length >= MIN_CERTIFICATE_FIELDS)
})

/** Returns undefined if `spec.request` is malformed. */
export function parseCertificateRequest({ spec }: SigningRequest): CertificateRequest | undefined {
  const [, subject, publicKey, attributes] = getSignedFields(spec?.request)
  if (subject === undefined || publicKey === undefined) return undefined
  const getNames = (oid: string) =>
    findByOid(getChildren(subject).flatMap(getChildren), oid).map((name) =>
      String((name as Partial<BaseStringBlock>).getValue?.() ?? ''),
    )
  const extensions = findByOid(getChildren(attributes), EXTENSION_REQUEST_OID).flatMap(getChildren).flatMap(getChildren)
  const altNames = findByOid(extensions, SUBJECT_ALT_NAME_OID)
    .flatMap((extension) => getChildren(decodeDer(getContents(extension))))
    .flatMap((value) => {
      const type = ALT_NAME_TYPES[value.idBlock.tagNumber]
      return type === undefined ? [] : [{ type, value }]
    })
  return {
    commonName: getNames(COMMON_NAME_OID).at(-1) ?? '',
    organizations: getNames(ORGANIZATION_OID),
    subject,
    publicKey,
    altNames,
  }
}

/** Returns `notAfter` of `status.certificate` in ms since the epoch, or NaN if there is no valid certificate. */
export function getCertificateExpiry({ status }: SigningRequest): number {
  const fields = getSignedFields(status?.certificate)
  const hasVersion = fields[0]?.idBlock.isConstructed
  const notAfter = getChildren(fields[hasVersion ? 4 : 3])[1]
  const text = notAfter === undefined ? '' : new TextDecoder().decode(getContents(notAfter))
  const century = text.length > 13 ? '' : text < '50' ? '20' : '19'
  return parseTime((century + text).replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:'))
}
