/**
 * Answers questions about the API writes of one run in a systematic fault search, to find the write that caused a
 * failure. For example, if a field ends up different from the run without faults, `findHarmfulWrite` returns the write
 * that last changed it, provided that it came after the fault. `format` lists the writes around the fault and around
 * that write, for the report.
 *
 * An object is named as `Kind/namespace/name`, with `*` for the random part of a generated name.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import { matchesWildcard } from '#base/wildcard'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { Harm } from '../../engine/verdict.ts'
import { getExtraObjectsProperty } from './extra-objects.ts'
import { listGeneratedFaults } from './observed-run.ts'
import { hasSucceeded, isApiWrite, type ObservedWrite, type WriteObserver } from './writes.ts'

type ApiWrite = ObservedWrite<ApiRequest>

/** How many writes a report shows before and after the fault, and around the write that caused the failure. */
const CONTEXT_WRITES = 4

/** The codes with which the API server refuses a write that no retry can save. */
const REJECTION_CODES: ReadonlySet<number | undefined> = new Set([400, 403, 422])

const isCreation = ({ request, response }: ApiWrite): boolean => response?.code === 201 && !request.subresource
const isDeletion = ({ request }: ApiWrite): boolean => request.verb === 'delete'
const getMetadata = ({ response }: ApiWrite): ApiObject['metadata'] | undefined => response?.object?.metadata

export class WriteHistory {
  /** The API writes of the controllers under test. */
  readonly own: readonly ApiWrite[]
  private readonly observer: WriteObserver
  private readonly faultAtMs: number

  constructor(observer: WriteObserver) {
    this.observer = observer
    this.own = observer.writes.filter(isApiWrite)
    const faults = listGeneratedFaults(observer.cluster)
    this.faultAtMs = Math.min(...faults.map(({ startedAtMs = Infinity }) => startedAtMs))
  }

  /** Lists the successful writes to an object, whose name may have `*` for a random part. */
  listWrites(object: string | null, writes = this.own): readonly ApiWrite[] {
    return writes.filter((write) => hasSucceeded(write) && matchesWildcard(object ?? '', this.getObjectId(write)))
  }

  /** Lists the writes whose last attempt was refused. Replacing the object counts as a further attempt. */
  listRejectedWrites(): readonly { readonly object: string; readonly write: ApiWrite }[] {
    return this.own.flatMap((write, i) => {
      if (!REJECTION_CODES.has(write.response?.code)) return []
      const object = this.getObjectId(write)
      const { verb, subresource } = write.request
      const isFurtherAttempt = (later: ApiWrite): boolean =>
        matchesWildcard(object, this.getObjectId(later)) &&
        (isCreation(later) || (later.request.verb === verb && later.request.subresource === subresource))
      return this.own.slice(i + 1).some(isFurtherAttempt) ? [] : { object, write }
    })
  }

  wasDeletedBeforeFault(object: string | null): boolean {
    const last = this.listWrites(object, this.observer.apiWrites).at(-1)
    return last !== undefined && isDeletion(last) && last.atMs < this.faultAtMs
  }

  /** Replaces the random part of a generated name with `*`. */
  maskGeneratedName(object: string): string {
    if (object.includes('*')) return object
    const prefix = this.findMetadata(object)?.generateName
    return prefix ? object.replace(/[^/]*$/, `${prefix}*`) : object
  }

  /** Returns the nearest direct or indirect owner that a controller under test has written. */
  findWrittenOwner(object: string): string | undefined {
    const chain = new Set([object])
    for (const id of chain) {
      if (id !== object && this.listWrites(id).length > 0) return id
      const metadata = this.findMetadata(id)
      for (const { kind, name } of metadata?.ownerReferences ?? [])
        chain.add(formatObjectId(kind, { ...metadata, name }))
    }
    return undefined
  }

  /** Returns the write after the fault that caused a problem, or undefined if there is none, as for a missing write. */
  findHarmfulWrite({ property, object, difference }: Harm, reference: WriteHistory): ApiWrite | undefined {
    const write =
      difference === undefined
        ? this.listCreations(property)[reference.listCreations(property).length]
        : findDifferingWrite(this.listWrites(object), difference)
    return write !== undefined && write.atMs >= this.faultAtMs ? write : undefined
  }

  /** Lists the writes around the fault and around `harmful`, with the status codes of the API server. */
  format(harmful: ApiWrite | undefined): string[] {
    const { own } = this
    const atFault = own.findLastIndex(({ atMs }) => atMs <= this.faultAtMs)
    const centres = [atFault, harmful === undefined ? own.length - 1 : own.indexOf(harmful)]
    const isShown = (i: number): boolean => centres.some((centre) => Math.abs(i - centre) <= CONTEXT_WRITES)
    return own.flatMap((write, i) => {
      if (!isShown(i)) return i === 0 || isShown(i - 1) ? '…'.padStart(8) : []
      const { verb, subresource } = write.request
      const words = [
        verb,
        this.getObjectId(write),
        subresource,
        `(${write.response?.code ?? 'no response'})`,
        i === atFault &&
          (write.atMs === this.faultAtMs ? ' <- the fault starts' : ' <- the last write before the fault'),
        write === harmful && ' <- differs from the run without faults',
      ]
      return `${formatSimulatedTime(write.atMs).padStart(8)}  ${words.filter(Boolean).join(' ')}`
    })
  }

  private listCreations(property: string): readonly ApiWrite[] {
    return this.own.filter(isCreation).filter(({ request }) => getExtraObjectsProperty(request.resource) === property)
  }

  private findMetadata(object: string): ApiObject['metadata'] | undefined {
    return this.listWrites(object, this.observer.apiWrites).filter(isCreation).map(getMetadata).at(-1)
  }

  private getObjectId(write: ApiWrite): string {
    const { resource, namespace, name, body } = write.request
    const kind = findResourceByName(this.observer.cluster.reader.profile, resource)?.kind ?? resource
    const metadata = getMetadata(write) ?? (body as Partial<ApiObject> | undefined)?.metadata
    return formatObjectId(kind, {
      name: name || metadata?.name || `${metadata?.generateName ?? ''}*`,
      ...(namespace && { namespace }),
    })
  }
}

/** Returns the write that has given an object, or one of its fields, its final state. */
function findDifferingWrite(writes: readonly ApiWrite[], difference: string): ApiWrite | undefined {
  if (difference === 'unexpected') return writes.findLast(isCreation)
  if (difference === 'missing') return writes.slice(writes.findLastIndex(isCreation) + 1).find(isDeletion)
  const values = writes.map(({ response }) => JSON.stringify(readField(response?.object, difference)))
  return writes.findLast((_, i) => values[i] !== values[i - 1])
}

/** Reads a field path, but stops at the first list, which normalizing may have reordered. Keys may contain dots. */
function readField(value: unknown, path: string): unknown {
  for (const [key, child] of Object.entries(value ?? {})) {
    if (path === key || path.startsWith(`${key}[`)) return child
    if (path.startsWith(`${key}.`) && typeof child === 'object') return readField(child, path.slice(key.length + 1))
  }
  return undefined
}
