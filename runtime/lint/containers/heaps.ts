/** Finds the containers whose JVM or Node.js is allowed a heap that exceeds the container's memory limit. */

import { parseQuantityValue } from '#api/meta/quantity'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { type ContainerSettings, describeSetting, type Setting } from '#runtime/cluster-state/queries/settings'
import { defineLintRule, type Problem } from '../rule.ts'
import { listAllContainers } from '../view.ts'

/**
 * The variables that a runtime, or the start script of a common image, reads for its own process. Others, such as
 * `MAVEN_OPTS` or `AGENT_JAVA_OPTS`, may be meant for a program in another pod.
 */
const OPTION_VARIABLES = [
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  '_JAVA_OPTIONS',
  'JAVA_OPTIONS',
  'JAVA_OPTS',
  'JAVA_OPTS_APPEND',
  'JVM_OPTS',
  'CATALINA_OPTS',
  'ES_JAVA_OPTS',
  'OPENSEARCH_JAVA_OPTS',
  'LS_JAVA_OPTS',
  'KAFKA_HEAP_OPTS',
  'NODE_OPTIONS',
]
const HEAP_FLAG =
  /(?<!\S)(?:-Xm(?<bound>[sx])(?<size>\d+)(?<unit>[kmgtKMGT]?)|--max[-_]old[-_]space[-_]size=(?<mebibytes>\d+))(?!\S)/g

interface HeapFlag {
  readonly flag: string
  readonly bytes: number
  readonly isInitialSize: boolean
  /** Where the flag is, as in `variable JAVA_OPTS`. */
  readonly origin: string
  /** Whether the flag may be part of a secret. */
  readonly isHidden: boolean
}

function listHeapFlags(setting: Setting): HeapFlag[] {
  const { kind, name, value, isHidden } = setting
  const isRead = kind === 'command' || kind === 'argument' || (kind === 'variable' && OPTION_VARIABLES.includes(name))
  if (!isRead) return []
  const text = kind === 'argument' ? `${name}=${value}` : value
  return [...text.matchAll(HEAP_FLAG)].map(({ 0: flag, groups = {} }) => {
    const { bound, mebibytes, size = mebibytes, unit = 'm' } = groups
    const bytes = Number(size) * 1024 ** ['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase())
    return { flag, bytes, isInitialSize: bound === 's', origin: describeSetting(setting), isHidden }
  })
}

/** Returns a flag that exceeds the limit, unless another flag for the same size fits and might override it. */
function findOversizedHeap({ container, settings = [] }: ContainerSettings): HeapFlag | undefined {
  const limitBytes = parseQuantityValue(container.resources?.limits?.['memory'])
  if (limitBytes === 0) return undefined
  const flags = settings.flatMap(listHeapFlags)
  const maximums = flags.filter(({ isInitialSize }) => !isInitialSize)
  const deciding = maximums.length > 0 ? maximums : flags
  return deciding.every(({ bytes }) => bytes > limitBytes) ? deciding[0] : undefined
}

export const oversizedHeap = defineLintRule({
  id: 'oversized-heap',
  summary: "The heap size of a JVM or of Node.js, such as `-Xmx1g`, exceeds the container's memory limit.",
  severity: 'warning',
  detect: (view) =>
    listAllContainers(view).flatMap((each): Problem | [] => {
      const heap = findOversizedHeap(each)
      if (heap === undefined) return []
      const { name, resources } = each.container
      const size = heap.isHidden ? 'the heap size' : heap.flag
      return {
        object: getId(each.workload),
        detail: name,
        message: `${size} in the ${heap.origin} exceeds the memory limit of container ${name}, which is OOMKilled once it uses that heap`,
        evidence: [`resources.limits.memory is ${resources?.limits?.['memory']}`],
      }
    }),
  fix: 'Lower the heap size, or raise resources.limits.memory well above it.',
})
