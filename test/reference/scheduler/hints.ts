/** Compares the cluster events derived from an object change, and each plugin's queueing hint for each pending pod. */

import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  classifyAssignedPodUpdate,
  classifyNodeUpdate,
  classifyPendingPodUpdate,
  classifyStorageChange,
  PLUGINS_BY_SCHEDULING_EVENT,
  type SchedulingEventType,
  STORAGE_KIND_BY_RESOURCE,
} from '#machines/control-plane/kube-scheduler/queue/cluster-events'
import { runQueueingHint } from '#machines/control-plane/kube-scheduler/queue/hints'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { createCaseFamily, type RecordingFamily } from '../family.ts'
import {
  applyRecordedPodDefaults,
  buildRecordedSchedulerCache,
  readSchedulerRecords,
  type SchedulerRecord,
} from './records.ts'

interface Change {
  readonly kind: string
  readonly old?: ApiObject
  readonly new?: ApiObject
}
interface ExpectedHints {
  readonly clusterEvents?: readonly string[]
  readonly hints?: Readonly<Record<string, Readonly<Record<string, { queue?: string[]; skip?: string[] }>>>>
}
interface HintRecord extends SchedulerRecord {
  readonly events: readonly Change[]
}
const MODELLED_PLUGINS = Object.values(PLUGINS_BY_SCHEDULING_EVENT).flat()

export const queueingHintFamily: RecordingFamily = createCaseFamily(
  'scheduler',
  'cases/hints',
  (folder) => readSchedulerRecords<HintRecord>(folder, 'hints'),
  (record) => ({ name: record.name, differences: diffRecord(record) }),
)

function diffRecord(record: HintRecord): readonly string[] {
  const cache = buildRecordedSchedulerCache(record)
  const expectations = record.expect as unknown as readonly ExpectedHints[]
  return record.events.flatMap((change, i) => {
    const expected =
      expectations[i]?.clusterEvents?.filter(
        (event) => (PLUGINS_BY_SCHEDULING_EVENT[event as SchedulingEventType] ?? []).length > 0,
      ) ?? []
    const actual = deriveClusterEvents(change)
    const eventDifferences =
      JSON.stringify([...actual].sort()) === JSON.stringify([...expected].sort())
        ? []
        : [`${actual} is not ${expected}`]
    return [...eventDifferences, ...diffHints(record, change, expectations[i]?.hints ?? {}, cache)].map(
      (text) => `event ${i}: ${text}`,
    )
  })
}

function diffHints(
  { pods }: HintRecord,
  change: Change,
  hints: NonNullable<ExpectedHints['hints']>,
  cache: SchedulerCache,
): readonly string[] {
  const [previous, now] = [applyDefaults(change.old), applyDefaults(change.new)]
  return Object.entries(hints).flatMap(([label, hintsByPod]) => {
    if (!(label in PLUGINS_BY_SCHEDULING_EVENT)) return []
    const event = label as SchedulingEventType
    return Object.entries(hintsByPod).flatMap(([name, { queue = [], skip = [] }]) => {
      const pod = pods.find(({ metadata }) => metadata.name === name.split('/').at(-1))
      const waiting = toPodInfo(applyRecordedPodDefaults(pod as Pod))
      return [...queue, ...skip]
        .filter((plugin) => MODELLED_PLUGINS.includes(plugin))
        .flatMap((plugin) => {
          const shouldQueue =
            PLUGINS_BY_SCHEDULING_EVENT[event].includes(plugin) &&
            runQueueingHint(plugin, waiting, { event, previous, current: now }, cache)
          return shouldQueue === queue.includes(plugin) ? [] : [`${label} ${name} ${plugin}: ${shouldQueue}`]
        })
    })
  })
}

function applyDefaults(object: ApiObject | undefined): Node | Pod | undefined {
  if (object === undefined) return undefined
  if ('containers' in ((object as Pod).spec ?? {})) return applyRecordedPodDefaults(object as Pod)
  return { ...object, metadata: { namespace: 'default', ...object.metadata } } as Node
}

/** Returns the cluster events that the simulated scheduler derives from a change. */
function deriveClusterEvents({ kind, old, new: now }: Change): readonly SchedulingEventType[] {
  if (kind === 'Node' && old !== undefined && now !== undefined) return classifyNodeUpdate(old as Node, now as Node)
  if (kind === 'Node') return [now === undefined ? 'NodeDelete' : 'NodeAdd']
  const storage = Object.values(STORAGE_KIND_BY_RESOURCE).find(
    (storageKind) => storageKind.endsWith(kind) && storageKind.slice(0, -kind.length).match(/^$|\/$/),
  )
  if (storage !== undefined)
    return classifyStorageChange(storage, { key: '', previous: old, current: now }).map(({ event }) => event)
  if (kind !== 'Pod') return []
  const [previous, current] = [applyDefaults(old) as Pod | undefined, applyDefaults(now) as Pod | undefined]
  if (previous !== undefined && current !== undefined)
    return current.spec.nodeName === undefined
      ? classifyPendingPodUpdate(previous, current)
      : classifyAssignedPodUpdate(previous, current)
  return [current === undefined ? 'AssignedPodDelete' : 'AssignedPodAdd']
}
