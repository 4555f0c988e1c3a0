/** Identifies a set of cluster options, so that clusters with the same options can share one boot. */
import { isPlainData } from '#actor-model/base/plain-data'
import type { ResolvedClusterOptions } from './options.ts'

const identities = new WeakMap<object, number>()
let identityCount = 0

/**
 * Two sets of options have the same key if their data is equal and their functions and machines are the same ones. The
 * reason for an add-on does not affect the boot.
 */
export function toOptionsKey(options: ResolvedClusterOptions): string {
  const { inferredAddOns: _reasons, ...others } = options
  return encode(others)
}

function encode(value: unknown): string {
  if (isPlainData(value)) {
    const entries = Object.entries(value).map(([key, each]) => `${JSON.stringify(key)}:${encode(each)}`)
    return Array.isArray(value) ? `[${entries}]` : `{${entries}}`
  }
  if (typeof value === 'string') return JSON.stringify(value)
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return String(value)
  if (!identities.has(value)) identities.set(value, ++identityCount)
  return `#${identities.get(value)}`
}
