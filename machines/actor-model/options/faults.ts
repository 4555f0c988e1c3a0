/** What the faults of a cluster and those of a simulation share: their fields and their parser. */
import * as v from 'valibot'
import { durationSchema, parseOptions } from './parse.ts'
import { closedObject, describeUnknownChoice } from './schema.ts'
import { UsageError } from './usage-error.ts'

export const nameSchema = v.pipe(v.string(), v.nonEmpty('must not be empty'))

export const PROCESS_FIELDS = { process: nameSchema }
export const HOST_FIELDS = { host: nameSchema }
export const PAIR_FIELDS = {
  from: nameSchema,
  /** A host, or `*` for all other hosts, which is the default. */
  to: v.optional(nameSchema),
}
export const PARTITION_FIELDS = { ...PAIR_FIELDS, oneWay: v.optional(v.boolean()) }
export const DELAY_FIELDS = { ...PAIR_FIELDS, latency: durationSchema }

export interface HostPair {
  readonly from: string
  readonly to?: string | undefined
}

/** Lists the hosts that `to` stands for. */
export const listPeers = ({ from, to = '*' }: HostPair, hosts: readonly string[]): readonly string[] =>
  to === '*' ? hosts.filter((host) => host !== from) : [to]

/** @throws {UsageError} When both ends are the same host, or `requireHost` rejects one. */
export function checkHostPair({ from, to = '*' }: HostPair, requireHost: (name: string) => void): void {
  requireHost(from)
  if (to !== '*') requireHost(to)
  if (to === from) throw new UsageError(`a network fault needs two different hosts, but both are "${from}"`)
}

/** @throws {UsageError} When `name` is not one of `kinds`. */
export function requireFaultKind<Kind extends string>(name: unknown, kinds: readonly Kind[]): Kind {
  const kind = kinds.find((known) => known === name)
  if (kind !== undefined) return kind
  if (name === undefined) throw new UsageError(`a fault needs a "kind". Choose from ${kinds.join(', ')}`)
  throw new UsageError(describeUnknownChoice('fault kind', String(name), kinds))
}

/** @throws {UsageError} When the kind or a field is unknown, or a field is missing or invalid. */
export function parseFaultFields<Kind extends string>(
  input: unknown,
  kinds: readonly Kind[],
  getFields: (kind: Kind) => v.ObjectEntries,
  cures: Readonly<Record<string, string>> = {},
): object {
  const kind = requireFaultKind((input as { readonly kind?: unknown } | null | undefined)?.kind, kinds)
  return parseOptions(closedObject({ kind: v.string(), ...getFields(kind) }, cures), input, kind)
}
