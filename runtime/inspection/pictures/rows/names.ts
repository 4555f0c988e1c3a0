/**
 * Replaces the generated names of pods in diagrams by short ones. For example, `web-7d9c-x2v4q` becomes `web-B2`, which
 * is the second pod of web's second pod template. Their ReplicaSet becomes `web-B`. A real name has no capital letter,
 * so the two cannot be confused.
 */

import type { Pod } from '#protocol/objects'
import type { SequenceDiagram, SequenceMessage, ShortName } from '#runtime/diagrams/sequence'
import type { TimelineDiagram } from '#runtime/diagrams/timeline/types'
import { findPodVersion } from '../../application/pod-versions.ts'
import { findWorkloadKey } from '../../application/workloads.ts'
import { listChanges } from '../../changes/changes.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { listLives, parseRevision } from '../../trace/objects.ts'
import { type ClusterTrace, findAtStep } from '../../trace/trace.ts'
import { getName } from './subjects.ts'

interface Name extends Pick<ShortName, 'short' | 'full'> {
  /** The pods of a template share a colour if their workload has several templates. Any other pod has its own. */
  readonly colourKey: string
}

const MAX_LISTED_NAMES = 4
const UID = /([0-9a-f]{4})[0-9a-f]{4}-[0-9a-f-]{27}/g
/** Such as the name of a VolumeAttachment, the digest of an image, or the ID of a container. */
const HASH = /([0-9a-f]{4})[0-9a-f]{28,}/g
/** Matches the words of a row, of which some are names. A name can contain a full stop, but cannot end with one. */
export const WORD = /[^\s,:;"'()/?!]*[^\s,:;"'()/?!.]/g

/** The order in which the pods of each trace have been numbered, by key. A pod keeps its number while a live trace grows. */
const ranksByTrace = new WeakMap<ClusterTrace, Map<string, number>>()

/** Names come from the whole trace, so that all its pictures agree. Older pods are numbered as they first change. */
const getNames = memoizeByTrace((trace): ReadonlyMap<string, Name> => {
  if (!trace.isCluster) return new Map()
  const changes = Map.groupBy(listChanges(trace), ({ key }) => key)
  const isNew = (key: string): number => Number(changes.get(key)?.[0]?.topic === 'create')
  const getFirstStep = (key: string): number => changes.get(key)?.[0]?.step ?? trace.steps.length
  const pods = listLives(trace, 'pods').sort(
    (a, b) => isNew(a.key) - isNew(b.key) || getFirstStep(a.key) - getFirstStep(b.key),
  )
  const ranks = ranksByTrace.getOrInsertComputed(trace, () => new Map<string, number>())
  for (const { key } of pods) if (!ranks.has(key)) ranks.set(key, ranks.size)
  pods.sort((a, b) => (ranks.get(a.key) ?? 0) - (ranks.get(b.key) ?? 0))
  const names = new Map<string, Name>()
  const counts = new Map<string, number>()
  for (const { key, revisions, lastObject } of pods) {
    const full = getName({ key })
    if (names.has(full)) continue
    const [{ step }] = revisions
    const [owner] = lastObject.metadata.ownerReferences ?? []
    const { generateName } = lastObject.metadata
    if (generateName === undefined || owner?.kind === 'StatefulSet') {
      names.set(full, { full, short: full, colourKey: key })
      continue
    }
    const version = findPodVersion(trace, key, step)
    const workloadKey = findWorkloadKey(trace, key, step)
    const workload = workloadKey === key ? generateName.replace(/-$/, '') : getName({ key: workloadKey })
    const template = `${workload}-${version ?? 'A'}`
    const count = (counts.get(template) ?? 0) + 1
    counts.set(template, count)
    names.set(full, { full, short: `${template}${count}`, colourKey: version === undefined ? key : template })
    if (owner?.kind === 'ReplicaSet' && owner.name !== workload)
      names.set(owner.name, { full: owner.name, short: template, colourKey: template })
  }
  return names
})

export const shortenHashes = (text: string): string => text.replaceAll(HASH, '$1…')

/** Replaces the generated names of pods and ReplicaSets in a text by their short names. */
export function shortenGeneratedNames(trace: ClusterTrace, text: string): string {
  const names = getNames(trace)
  const shorten = (word: string): string => {
    const template = word.endsWith('-*') ? names.get(word.slice(0, -2)) : undefined
    return template === undefined ? (names.get(word)?.short ?? word) : `${template.short}*`
  }
  return text.replaceAll(WORD, shorten)
}

/** Returns the name of the pod or ReplicaSet that has a short name. */
export const findFullName = (trace: ClusterTrace, short: string): string | undefined =>
  [...getNames(trace).values()].find((name) => name.short === short)?.full

/** Shortens the generated names, the UIDs and the hashes in a text, and leaves out the default namespace. */
export const shortenNames = (trace: ClusterTrace, text: string): string =>
  shortenHashes(shortenGeneratedNames(trace, text.replaceAll(' default/', ' ')).replaceAll(UID, '$1…'))

/** Returns a timeline with short names, for a picture. The `object` of each lane keeps the full name. */
export function shortenTimelineNames(trace: ClusterTrace, diagram: TimelineDiagram): TimelineDiagram {
  const shortenLabel = <Item extends { readonly label: string }>(item: Item): Item => ({
    ...item,
    label: shortenGeneratedNames(trace, item.label),
  })
  const sections = diagram.sections.map(({ title, plots, lanes }) => ({
    title: shortenGeneratedNames(trace, title),
    plots: plots.map(shortenLabel),
    lanes: lanes.map(shortenLabel),
  }))
  const names = [...getNames(trace).values()].map(({ short, full }) => ({ short, full }))
  return { ...diagram, sections, marks: diagram.marks.map(shortenLabel), names }
}

function listUsedNames(trace: ClusterTrace, texts: readonly string[]): ShortName[] {
  const words = new Set(texts.flatMap((text) => text.match(WORD) ?? []))
  const colours = new Map<string, number>()
  return [...getNames(trace).values()]
    .filter(({ short }) => words.has(short))
    .map(({ short, full, colourKey }) => {
      const colourIndex = colours.getOrInsert(colourKey, colours.size)
      return { short, full, colourIndex }
    })
}

/** Gives the lanes of pods their short names, and lists the names that need a colour or an entry in the key. */
export function nameObjects(
  trace: ClusterTrace,
  rows: readonly SequenceMessage[],
  lanes: readonly string[],
): Pick<SequenceDiagram, 'names' | 'laneTitles'> {
  const titles = lanes
    .map((lane) => [lane, shortenNames(trace, lane)] as const)
    .filter(([lane, title]) => lane !== title)
  const labels = rows
    .flatMap((row) => [row, ...(row.folded ?? [])])
    .flatMap(({ label, sublabel = '' }) => [label, sublabel])
  const names = listUsedNames(trace, [...labels, ...titles.map(([, title]) => title)])
  return { names, ...(titles.length > 0 && { laneTitles: Object.fromEntries(titles) }) }
}

/** For example `web-A1, web-A2, web-A3 and 7 more`. */
export function formatNames(names: readonly string[]): string {
  const pad = (name: string): string => name.replaceAll(/\d+/g, (digits) => digits.padStart(6, '0'))
  const sorted = [...new Set(names)].sort((a, b) => (pad(a) < pad(b) ? -1 : 1))
  if (sorted.length <= MAX_LISTED_NAMES) return sorted.join(', ')
  const listed = sorted.slice(0, MAX_LISTED_NAMES - 1)
  return `${listed.join(', ')} and ${sorted.length - listed.length} more`
}

const getPodsByIp = memoizeByTrace((trace) => {
  const assignments = listLives(trace, 'pods').flatMap(({ revisions }) =>
    revisions.flatMap((revision) => {
      const pod = parseRevision(revision) as Pod | undefined
      const ip = pod?.spec.hostNetwork ? undefined : pod?.status?.podIP
      return ip === undefined ? [] : { ip, step: revision.step, name: getName(revision) }
    }),
  )
  return Map.groupBy(
    assignments.sort((a, b) => a.step - b.step),
    ({ ip }) => ip,
  )
})

/** Returns the short name of the pod that last reported an address, or else the address. */
export const formatEndpointIp = (trace: ClusterTrace, ip: string, step: number): string =>
  shortenNames(trace, findAtStep(getPodsByIp(trace).get(ip) ?? [], step)?.name ?? ip)
