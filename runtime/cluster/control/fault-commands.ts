/** Faults as command lines, such as `partition node-1 cp-1 duration=30s`, for `orrery control fault` and the inspector. */

import * as v from 'valibot'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { getOwnProperty } from '#base/collections/own-property'
import { closedObject } from '#base/schema'
import { findController, listInstances } from '#runtime/cluster-state/names/component-instances'
import { parseNodeName } from '#runtime/cluster-state/names/node-name'
import {
  checkFault,
  FAULT_KINDS,
  type Fault,
  type FaultKind,
  getAllFaultFields,
  getFaultDefinition,
  rejectChaosToolName,
} from '#runtime/faults/kinds'
import { parseFaultInput } from '#runtime/faults/names'
import { findWorkloadResource, requirePods } from '#runtime/faults/pod-selector'
import type { FaultHandle } from '#runtime/faults/schedule'
import { createUnknownNameError, isRunning } from '#runtime/faults/targets'
import type { Cluster } from '../cluster.ts'

export interface FaultCommandLine {
  /** A kind of fault, or a command that repairs one. */
  readonly fault: string
  /** The positional fields in order, and any field as `name=value`. */
  readonly args: readonly string[]
}
export interface FaultCommandHelp {
  readonly name: string
  /** Such as `<from> [to]`. */
  readonly usage: string
  readonly summary: string
  /** Set if the first argument must be an actor from `cluster.spawn`. */
  readonly needsSpawnedActor?: true
}

interface Shorthand {
  readonly usage: string
  readonly summary: string
  run(cluster: Cluster, first: string, second?: string): void
}

/** The commands that are not faults: they call the repair methods of `cluster.faults`, or change the nodes. */
const SHORTHANDS: Readonly<Record<string, Shorthand>> = {
  'power on': {
    usage: '<host>',
    summary: 'Powers a host on again, after a power or shutdown fault.',
    run({ faults, system, reader }, node) {
      const host = parseNodeName(node, { call: 'power on', profile: reader.profile })
      faults.powerOn(host)
      if (!system.isUp(host))
        throw new UsageError(
          `${host} cannot be powered on, because its cloud instance or its zone is down, or it was removed; use start-instance, restore-zone or add-node`,
        )
    },
  },
  start: {
    usage: '<process>',
    summary: 'Starts a process again, after a stop fault.',
    run(cluster, process) {
      if (isAlreadyRunning(cluster, process)) throw new UsageError(`${process} is already running`)
      cluster.faults.start(process)
    },
  },
  resume: {
    usage: '<process|pods>',
    summary: 'Lets a process or pods continue, after a pause fault.',
    run: ({ faults }, process) => faults.resume(process),
  },
  heal: {
    usage: '<from> [to]',
    summary: 'Reconnects hosts, after a partition fault.',
    run: ({ faults }, from, to = '*') => faults.heal(from, to),
  },
  'restore-disk': {
    usage: '<host>',
    summary: "Restores a disk's speed, after a slow-disk fault.",
    run: ({ faults }, host) => faults.repair({ kind: 'slow-disk', host, latency: 0 }),
  },
  'restore-zone': {
    usage: '<zone>',
    summary: 'Brings a zone back, after a zone-outage fault.',
    run: ({ faults }, zone) => faults.repair({ kind: 'zone-outage', zone }),
  },
  'start-instance': {
    usage: '<node>',
    summary: 'Starts a cloud instance again, after a stop-instance fault.',
    run: ({ faults }, node) => faults.repair({ kind: 'stop-instance', node }),
  },
  'restore-launches': {
    usage: '<pool>',
    summary: 'Lets a pool launch nodes again, after a fail-launch fault.',
    run: ({ faults }, pool) => faults.repair({ kind: 'fail-launch', pool }),
  },
  'restore-cloud-api': {
    usage: '',
    summary: 'Ends all fail-cloud-api and throttle-cloud-api faults.',
    run({ faults }) {
      faults.repair({ kind: 'throttle-cloud-api' })
      for (const handle of faults.list()) {
        const isActiveInScript = handle.owner === 'script' && handle.status === 'active'
        if (isActiveInScript && handle.fault.kind === 'fail-cloud-api') handle.stop()
      }
    },
  },
  'add-node': { usage: '[pool]', summary: 'Adds a worker node.', run: (cluster, pool) => cluster.addNode({ pool }) },
  'remove-node': {
    usage: '<node>',
    summary: 'Removes a node without draining it.',
    run: (cluster, node) => cluster.removeNode(node, { drain: false }),
  },
}

function isAlreadyRunning(cluster: Cluster, component: string): boolean {
  const { system, faults } = cluster
  const instances = listInstances(system, component)
  // The request to stop a process takes a moment to reach its unit.
  const stopping = faults
    .list()
    .flatMap(({ fault, status }) =>
      status === 'active' && fault.kind === 'stop' ? listInstances(system, fault.process) : [],
    )
  const isUp = (instance: string): boolean =>
    !stopping.includes(instance) && isRunning(cluster, findController(system, instance)?.manager ?? instance)
  return instances.length > 0 && instances.every(isUp)
}

const TIMING_FIELDS = {
  start: durationSchema,
  after: v.pipe(durationSchema, v.description('start the fault after this much simulated time (default: now)')),
  duration: v.pipe(
    durationSchema,
    v.description('end the fault after this much simulated time (default: when you end it)'),
  ),
}

function formatUsage(kind: FaultKind): string {
  const { fields, positional, inPods } = getFaultDefinition(kind)
  const isRequired = (name: string): boolean => !v.is(fields[name] as v.GenericSchema, undefined)
  const formatArgument = (name: string, i: number): string => {
    if (i === 0 && inPods !== undefined) return `<${name}|pods>`
    return isRequired(name) ? `<${name}>` : `[${name}]`
  }
  const named = Object.keys(fields).filter((name) => !positional.includes(name) && isRequired(name))
  return [...positional.map(formatArgument), ...named.map((name) => `${name}=<${name}>`)].join(' ')
}

export const listFaultKindHelp = (): readonly FaultCommandHelp[] =>
  FAULT_KINDS.map((name) => {
    const { summary, needsSpawnedActor } = getFaultDefinition(name)
    return { name, usage: formatUsage(name), summary, ...(needsSpawnedActor && { needsSpawnedActor }) }
  })

export const listShorthandHelp = (): readonly FaultCommandHelp[] =>
  Object.entries(SHORTHANDS).map(([name, { usage, summary }]) => ({ name, usage, summary }))

/** Returns the description of each field that has one. These fields are also flags of `orrery control fault`. */
export function listDescribedFields(): ReadonlyMap<string, string> {
  const entries = [TIMING_FIELDS, ...FAULT_KINDS.map(getAllFaultFields)].flatMap(Object.entries)
  return new Map(
    entries.flatMap(([name, schema]) => {
      const description = v.getDescription(schema)
      return description === undefined ? [] : [[name, description] as const]
    }),
  )
}

const LABELS = /^[\w./-]+=[\w.-]+(,[\w./-]+=[\w.-]+)*$/

/** Parses an argument as a number, boolean, label selector or JSON object if the field's schema rejects it as a string. */
function parseWord(word: string, schema: v.GenericSchema | undefined): unknown {
  const isText: boolean = schema === undefined || v.is(schema, word)
  if (isText) return word
  if (word.startsWith('{')) return v.parse(v.fallback(v.pipe(v.string(), v.parseJson()), word), word)
  const selector = { labelSelector: word }
  if (schema !== undefined && v.is(schema, selector)) return selector
  if (word === 'true' || word === 'false') return word === 'true'
  return /^-?\d+(\.\d+)?$/.test(word) ? Number(word) : word
}

function toFault(cluster: Cluster, kind: FaultKind, args: readonly string[]): Fault {
  const fields = getAllFaultFields(kind)
  const schemas: Readonly<Record<string, v.GenericSchema>> = { ...fields, ...TIMING_FIELDS }
  const unnamed = [...getFaultDefinition(kind).positional]
  const isLabels = (arg: string) => LABELS.test(arg) && !Object.hasOwn(schemas, arg.split('=')[0] ?? '')
  const [first = ''] = args.filter((arg) => !/^\w+=/.test(arg))
  if ('pods' in fields && args.some((arg) => arg.startsWith('pods='))) unnamed.shift()
  else if ('pods' in fields && findWorkloadResource(cluster, first) !== undefined) unnamed[0] = 'pods'
  else if ('pods' in fields && isLabels(args[0] ?? '')) return toFault(cluster, kind, args.with(0, `pods=${args[0]}`))
  const values = new Map<string, unknown>()
  for (const arg of args) {
    const [, name = unnamed.shift(), word = arg] = /^(\w+)=(.*)$/s.exec(arg) ?? []
    if (name === undefined)
      throw new UsageError(`unexpected argument "${arg}"; usage: ${kind} ${formatUsage(kind)}`.trim())
    if (values.has(name) || name === 'kind') throw new UsageError(`${kind}: ${name} is given twice`)
    values.set(name, parseWord(word, getOwnProperty(schemas, name)))
  }
  const { after, ...rest } = Object.fromEntries(values)
  if (after !== undefined && values.has('start')) throw new UsageError(`${kind}: give either start or after`)
  return parseFaultInput({ kind, ...rest, ...(after !== undefined && { start: { after } }) }, cluster)
}

function runShorthand(cluster: Cluster, name: string, { usage, run }: Shorthand, args: readonly string[]): undefined {
  const parameters = usage.split(' ').filter(Boolean)
  const required = parameters.filter((parameter) => parameter.startsWith('<'))
  if (args.length < required.length || args.length > parameters.length)
    throw new UsageError(`usage: ${name} ${usage}`.trim())
  run(cluster, args[0] as string, args[1])
}

const commandLineSchema = closedObject({
  fault: v.string(),
  args: v.optional(v.array(v.string(), 'must be an array of strings'), []),
})

/**
 * Injects or repairs a fault. `power off HOST` means `power HOST`.
 *
 * @returns The injected fault, if any.
 * @throws {UsageError} When the command or an argument is invalid, or the fault's target is not running.
 */
export function runFaultCommand(cluster: Cluster, commandLine: FaultCommandLine): FaultHandle | undefined {
  const { fault, args } = parseOptions(commandLineSchema, commandLine)
  const hasPowerState = fault === 'power' && (args[0] === 'on' || args[0] === 'off')
  const name = hasPowerState && args[0] === 'on' ? 'power on' : fault
  const words = hasPowerState ? args.slice(1) : args
  const shorthand = getOwnProperty(SHORTHANDS, name)
  if (shorthand !== undefined) return runShorthand(cluster, name, shorthand, words)
  rejectChaosToolName(name)
  const kind = FAULT_KINDS.find((known) => known === name)
  if (kind === undefined) throw createUnknownNameError('fault', name, [...FAULT_KINDS, ...Object.keys(SHORTHANDS)], 100)
  const parsed = toFault(cluster, kind, words)
  // Nothing would report a misspelled workload at a later start.
  if ('pods' in parsed && parsed.pods !== undefined) requirePods({ ...parsed, pods: parsed.pods }, cluster)
  if ('to' in parsed) checkFault(parsed, cluster)
  const handle = cluster.faults.inject(parsed)
  if (handle.status === 'ended' && handle.startedAtMs === undefined)
    throw new UsageError(`${[kind, ...words].join(' ')} had no effect: its target is not running`)
  return handle
}

/**
 * Stops one fault, or by default all that are pending, active or still delay a message.
 *
 * @throws {UsageError} When there is no such fault.
 */
export function stopFaults({ faults }: Cluster, id?: number): void {
  const selected = faults.list().filter((handle) => handle.id === (id ?? handle.id))
  if (id !== undefined && selected.length === 0)
    throw new UsageError(`there is no fault ${JSON.stringify(id)}; list them with: orrery control fault list`)
  for (const handle of selected) handle.stop()
}
