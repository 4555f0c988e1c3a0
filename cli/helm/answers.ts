/**
 * Decides whether an earlier output of Helm can be reused for another simulated cluster, which saves running Helm
 * again. An answer is a digest of the response to one API request that Helm has made. The output is valid wherever
 * those requests get the same answers.
 *
 * UIDs, resource versions, managed fields and times differ between any two runs, and are called incidental. They are
 * compared only if the output depends on them, as when a template prints the UID of an object from `lookup`.
 */
import { hash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import { isRecord } from '#base/collections/records'
import type { HttpResponse } from '#machines/control-plane/kube-apiserver/http'
import type { HelmOutput } from '#runtime/cluster/helm/program'
import { RELEASE_SECRET_TYPE } from '#runtime/cluster-state/queries/release-view'
import type { ViewRequest } from './protocol.ts'

export interface Fingerprint {
  /** Covers everything but the incidental values. */
  readonly digest: string
  /** The digest of the UIDs, resource versions, managed fields and times, if a template can have seen any. */
  readonly incidental?: string | undefined
}

/** What an output depends on in one response. It has `incidental` only if those values matter to the output. */
export interface Answer extends ViewRequest, Fingerprint {}

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/
const IDENTITY_FIELDS = new Set(['uid', 'resourceVersion', 'managedFields'])
/** The labels of a release's Secret that hold Unix times. */
const TIME_LABELS = new Set(['createdAt', 'modifiedAt'])
/** The data of ConfigMaps and Secrets and the values of releases, in which nothing is incidental. */
const USER_FIELDS = new Set(['data', 'config', 'values'])

/** Takes the place of an incidental value. It is no string, so a template that parses or compares it fails. */
const MASK = { masked: true }

/** A recording is untrusted, and may hold an archive that expands without bounds. */
const MAX_RELEASE_BYTES = 64 * 2 ** 20

/** Every upgrade reads all revisions again, and a large one takes tens of milliseconds to unpack. */
const releaseDigests = new LRUCache<string, string, string>({
  max: 1_000,
  memoMethod: (_, __, { context }) => digestRelease(context),
})

/** @param ignoresTimes False for an output that may show times in another format, as `helm history` does. */
export function fingerprintResponse(request: ViewRequest, response: HttpResponse, ignoresTimes: boolean): Fingerprint {
  const { code, headers, body, bytes } = response
  const hasObjects = headers['content-type'] === 'application/json' && body.includes('"resourceVersion"')
  if (!hasObjects) return { digest: `${code} ${hash('sha256', bytes ?? body)}` }
  const masked: unknown[] = []
  const essential = maskIncidental(JSON.parse(body), masked, ignoresTimes)
  const digest = `${code} ${hash('sha256', JSON.stringify(essential, ignoresTimes ? replaceRelease : undefined))}`
  // `lookup` has no selectors, so no template has seen this response.
  if (request.path.includes('labelSelector=')) return { digest }
  return { digest, incidental: hash('sha256', JSON.stringify(masked)) }
}

/** Masks the values of a response that its fingerprint has as `incidental`. */
export const maskResponse = (response: HttpResponse): HttpResponse => ({
  ...response,
  body: JSON.stringify(maskIncidental(JSON.parse(response.body), [], true)),
})

/** Returns a copy of `value` without its incidental values, and adds those to `masked`. */
function maskIncidental(value: unknown, masked: unknown[], ignoresTimes: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => maskIncidental(item, masked, ignoresTimes))
  if (!isRecord(value)) return value
  const entries = Object.entries(value).map(([key, field]) => {
    const isTime = TIME_LABELS.has(key) || (typeof field === 'string' && TIME.test(field))
    if (IDENTITY_FIELDS.has(key) || (ignoresTimes && isTime)) {
      masked.push(field)
      return [key, MASK]
    }
    return [key, USER_FIELDS.has(key) ? field : maskIncidental(field, masked, ignoresTimes)]
  })
  return Object.fromEntries(entries)
}

/** A replacer for `JSON.stringify`, which gives a release's Secret the digest of the release as its data. */
function replaceRelease(_: string, value: unknown): unknown {
  if (!isRecord(value) || value['type'] !== RELEASE_SECRET_TYPE || !isRecord(value['data'])) return value
  const encoded = String(value['data']['release'])
  return { ...value, data: releaseDigests.memo(hash('sha256', encoded), { context: encoded }) }
}

/** Digests the value of a release's Secret without its times, and whichever version of zlib has compressed it. */
export function digestRelease(encoded: string): string {
  try {
    const archive = Buffer.from(atob(encoded), 'base64')
    const release: unknown = JSON.parse(gunzipSync(archive, { maxOutputLength: MAX_RELEASE_BYTES }).toString())
    return hash('sha256', JSON.stringify(maskIncidental(release, [], true)))
  } catch {
    // Helm reports a damaged release itself.
    return hash('sha256', encoded)
  }
}

/**
 * Whether masking the incidental values has changed more of an output than its random words.
 *
 * @param repeat Renders again without the mask. The words that then differ from `output` are the random ones.
 */
export function isChangedByMask(output: HelmOutput, masked: HelmOutput, repeat: () => HelmOutput): boolean {
  const words = splitOutput(output)
  const maskedWords = splitOutput(masked)
  if (maskedWords.length !== words.length) return true
  const changed = [...words.keys()].filter((i) => maskedWords[i] !== words[i])
  if (changed.length === 0) return false
  const repeatedWords = splitOutput(repeat())
  // Words that cannot be aligned prove nothing, and a plan that is not reused is never wrong.
  return repeatedWords.length !== words.length || changed.some((i) => repeatedWords[i] === words[i])
}

/** Returns the words and what separates them. A value in base64, or a hash of bcrypt, is one word. */
const splitOutput = ({ stdout, stderr }: HelmOutput): string[] => `${stdout}\n${stderr}`.split(/([\w+/=.]+)/)

export const matchesAnswer = ({ digest, incidental }: Answer, actual: Fingerprint): boolean =>
  digest === actual.digest && (incidental === undefined || incidental === actual.incidental)
