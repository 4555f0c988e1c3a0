/** Finds the containers whose JVM or Node.js is allowed a heap that exceeds the container's memory limit. */

import { parseQuantityValue } from '#api/meta/quantity'
import { getArguments, getId } from '#runtime/cluster-state/queries/pod-templates'
import { type ContainerSettings, describeSetting, type Setting } from '#runtime/cluster-state/queries/settings'
import { defineLintRule, type Problem } from '../rule.ts'
import { listAllContainers } from '../view.ts'

/**
 * The variables that the start script of a common image puts on the command line. Others, such as `MAVEN_OPTS` or
 * `AGENT_JAVA_OPTS`, may be meant for a program in another pod.
 */
const SCRIPT_VARIABLES = [
  'JAVA_OPTIONS',
  'JAVA_OPTS',
  'JAVA_OPTS_APPEND',
  'JVM_OPTS',
  'CATALINA_OPTS',
  'ES_JAVA_OPTS',
  'OPENSEARCH_JAVA_OPTS',
  'LS_JAVA_OPTS',
  'KAFKA_HEAP_OPTS',
]
const HEAP_FLAG =
  /(?<![^\s"'])(?:(?:-Xm(?<bound>[sx])|-XX:MaxHeapSize=)(?<size>\d+)(?<unit>[kmgtKMGT]?)|--max[-_]old[-_]space[-_]size=(?<mebibytes>\d+))(?![^\s"';])/g
/** What follows the archive is for the program, and not for the JVM. */
const PROGRAM_ARGUMENTS = /(?<!\S)-jar\s+[^-\s$"][^;&|\n]*/g
const JAVA_COMMAND = /(?<![^\s/;&|])java\s[^;&|\n]*/g
const SHELL_VARIABLE = /\$\{?(\w+)\}?/

interface HeapFlag {
  readonly flag: string
  readonly bytes: number
  readonly kind: 'java-maximum' | 'java-initial' | 'node'
  /** Where the flag is, as in `variable JAVA_OPTS`. */
  readonly origin: string
  /** Whether the flag may be part of a secret. */
  readonly isHidden: boolean
}

const parseHeapFlags = (setting: Setting, text = setting.value): HeapFlag[] =>
  [...text.matchAll(HEAP_FLAG)].map(({ 0: flag, groups = {} }) => {
    const { bound, mebibytes, size = mebibytes, unit = 'm' } = groups
    const bytes = Number(size) * 1024 ** ['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase())
    const javaKind = bound === 's' ? 'java-initial' : 'java-maximum'
    const kind = mebibytes === undefined ? javaKind : 'node'
    return { flag, bytes, kind, origin: describeSetting(setting), isHidden: setting.isHidden }
  })

/**
 * Lists the flags that may take effect. The last one counts, and a JVM reads JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS, its
 * command line and _JAVA_OPTIONS in this order. There can be several, because the order within a start script is unknown.
 */
function listDecidingFlags({ container, settings = [] }: ContainerSettings, kind: HeapFlag['kind']): HeapFlag[] {
  const readVariable = (name: string): HeapFlag[] =>
    settings.flatMap((each) => (each.kind === 'variable' && each.name === name ? parseHeapFlags(each) : []))
  const commandLine = settings.flatMap((setting) => {
    // The values of a repeated flag are joined by spaces.
    if (setting.kind === 'argument')
      return parseHeapFlags(setting, `${setting.name}=${setting.value.split(' ').at(-1)}`)
    if (setting.kind !== 'command') return []
    const parts = setting.value.replace(PROGRAM_ARGUMENTS, '').split(SHELL_VARIABLE)
    return parts.flatMap((part, i) => (i % 2 === 0 ? parseHeapFlags(setting, part) : readVariable(part)))
  })
  const hasNoScript = /(^|\/)java$/.test(container.command?.[0] ?? '')
  const isPlaced = (name: string): boolean => commandLine.some(({ origin }) => origin === `variable ${name}`)
  const ofScript = hasNoScript ? [] : SCRIPT_VARIABLES.filter((name) => !isPlaced(name)).map(readVariable)
  const steps = [
    [readVariable(kind === 'node' ? 'NODE_OPTIONS' : 'JAVA_TOOL_OPTIONS')],
    [readVariable('JDK_JAVA_OPTIONS')],
    [...ofScript, commandLine],
    [readVariable('_JAVA_OPTIONS')],
  ]
  const lastFlags = steps.map((sources) =>
    sources.flatMap((flags) => flags.findLast((each) => each.kind === kind) ?? []),
  )
  return lastFlags.findLast((flags) => flags.length > 0) ?? []
}

/** Returns a flag that exceeds the limit, unless another one that may take effect fits. */
function findOversizedHeap(each: ContainerSettings): HeapFlag | undefined {
  const limitBytes = parseQuantityValue(each.container.resources?.limits?.['memory'])
  if (limitBytes === 0) return undefined
  const maximums = [...listDecidingFlags(each, 'java-maximum'), ...listDecidingFlags(each, 'node')]
  const deciding = maximums.length > 0 ? maximums : listDecidingFlags(each, 'java-initial')
  return deciding.every(({ bytes }) => bytes > limitBytes) ? deciding[0] : undefined
}

/** A script may start several JVMs, and the flags of one do not override those of another. A branch may never run. */
function listJvms(each: ContainerSettings): ContainerSettings[] {
  const { settings = [] } = each
  const script = settings.find(({ kind }) => kind === 'command')?.value.replaceAll('\\\n', ' ') ?? ''
  if (/(?:^|[\s;])(?:if|case)\s/.test(script)) return []
  const commands =
    script
      .replaceAll(/(^|\s)#.*/g, '$1')
      .match(JAVA_COMMAND)
      ?.filter((command) => command.includes('-Xmx')) ?? []
  return commands.map((value) => ({
    ...each,
    settings: settings.map((setting) => (setting.kind === 'command' ? { ...setting, value } : setting)),
  }))
}

export const oversizedHeap = defineLintRule({
  id: 'oversized-heap',
  summary:
    "The heap size of a JVM or of Node.js, such as `-Xmx1g`, exceeds the container's memory limit. Of several such flags, the last one counts.",
  severity: 'warning',
  detect: (view) =>
    listAllContainers(view).flatMap((each): Problem | [] => {
      const heap = [each, ...listJvms(each)].map(findOversizedHeap).find(Boolean)
      if (heap === undefined) return []
      const { name, resources } = each.container
      const isInManifest = getArguments(each.container).join(' ').includes(heap.flag)
      const limit = resources?.limits?.['memory']
      const size = heap.isHidden && !isInManifest ? 'the heap size' : heap.flag
      return {
        object: getId(each.workload),
        detail: name,
        message: `${size} in the ${heap.origin} exceeds the ${limit} memory limit of container ${name}, which is OOMKilled once it uses that heap`,
        evidence: [`resources.limits.memory is ${limit}`],
      }
    }),
  fix: 'Lower the heap size, or raise resources.limits.memory well above it.',
})
