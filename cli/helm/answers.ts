/** Compares the answers that Helm got with those that another cluster would give, apart from what differs in any run. */
import { hash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import { isRecord } from '#base/collections/records'
import type { HelmOutput } from '#cluster/helm/program'
import { RELEASE_SECRET_TYPE } from '#cluster-core/queries/release-view'
import type { HttpResponse } from '#control-plane/kube-apiserver/http'
import type { ViewRequest } from './protocol.ts'

export interface Fingerprint {
  /** Covers everything but the incidental values. */
  readonly digest: string
  /** The UIDs, resource versions, managed fields and times, in the order of the response. */
  readonly incidental: readonly string[]
}

/** What an output depends on in one response. */
export interface Answer extends ViewRequest {
  readonly digest: string
  /** The incidental values that the output contains, each with its position. */
  readonly used: readonly (readonly [index: number, value: string])[]
}

const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/
const IDENTITY_FIELDS = new Set(['uid', 'resourceVersion', 'managedFields'])
/** The labels of a release's Secret that hold Unix times. */
const TIME_LABELS = new Set(['createdAt', 'modifiedAt'])
/** The data of ConfigMaps and Secrets and the values of releases, in which nothing is incidental. */
const USER_FIELDS = new Set(['data', 'config', 'values'])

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
  if (!hasObjects) return { digest: `${code} ${hash('sha256', bytes ?? body)}`, incidental: [] }
  const incidental: string[] = []
  const essential = JSON.stringify(removeIncidental(JSON.parse(body), incidental, ignoresTimes))
  // `lookup` has no selectors, so no template has seen this response, and a port that equals a version means nothing.
  const isHelmsOwn = request.path.includes('labelSelector=')
  return { digest: `${code} ${hash('sha256', essential)}`, incidental: isHelmsOwn ? [] : incidental }
}

/** Returns a copy of `value` without its incidental values, and adds those to `removed`. */
function removeIncidental(value: unknown, removed: string[], ignoresTimes: boolean): unknown {
  if (Array.isArray(value)) return value.map((item) => removeIncidental(item, removed, ignoresTimes))
  if (!isRecord(value)) return value
  return Object.entries(value).map(([key, field]) => {
    const isTime = TIME_LABELS.has(key) || (typeof field === 'string' && TIME.test(field))
    if (IDENTITY_FIELDS.has(key) || (ignoresTimes && isTime)) {
      removed.push(typeof field === 'string' ? field : JSON.stringify(field))
      return [key]
    }
    const isRelease = key === 'data' && value['type'] === RELEASE_SECRET_TYPE && isRecord(field)
    if (isRelease && ignoresTimes) {
      const encoded = String(field['release'])
      return [key, releaseDigests.memo(hash('sha256', encoded), { context: encoded })]
    }
    return [key, USER_FIELDS.has(key) ? field : removeIncidental(field, removed, ignoresTimes)]
  })
}

/** Digests the value of a release's Secret without its times, and whichever version of zlib has compressed it. */
export function digestRelease(encoded: string): string {
  try {
    const archive = Buffer.from(atob(encoded), 'base64')
    const release: unknown = JSON.parse(gunzipSync(archive, { maxOutputLength: MAX_RELEASE_BYTES }).toString())
    return hash('sha256', JSON.stringify(removeIncidental(release, [], true)))
  } catch {
    // Helm reports a damaged release itself.
    return hash('sha256', encoded)
  }
}

export function toAnswer(request: ViewRequest, { digest, incidental }: Fingerprint, output: HelmOutput): Answer {
  const text = `${output.stdout}\n${output.stderr}`
  const used = [...incidental.entries()].filter(([, value]) => containsValue(text, value))
  return { ...request, digest, used }
}

function containsValue(text: string, value: string): boolean {
  // A resource version is short enough to be a part of many other numbers.
  if (/^\d+$/.test(value)) return new RegExp(`(?<!\\d)${value}(?!\\d)`).test(text)
  // Managed fields are a list, which a template would print in its own format.
  if (value.startsWith('[')) return text.includes('fieldsV1')
  return text.includes(value) || text.includes(Buffer.from(value).toString('base64'))
}

export const matchesAnswer = ({ digest, used }: Answer, actual: Fingerprint): boolean =>
  digest === actual.digest && used.every(([index, value]) => actual.incidental[index] === value)
