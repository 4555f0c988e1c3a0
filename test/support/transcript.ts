/**
 * Golden transcript tests on the sample actor systems. Each block has commands, `----` and their expected output. Lines
 * starting with `#` are comments. `npm run update` rewrites the expected output.
 */

import type { Address } from '#actor-model/contract'
import type { ActorSystem, ExternalOperation } from '#runtime/actor-system/actor-system'
import { ACTOR_START_EVENT, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { CausalTrace, matchStateChange } from '#test/support/causal-trace'
import {
  createCounterSystem,
  createLeaseSystem,
  createNewspaperSystem,
  createRequestSystem,
} from './systems/sample-systems.ts'

const SAMPLE_SYSTEMS: Readonly<Record<string, () => ActorSystem>> = {
  request: createRequestSystem,
  counter: createCounterSystem,
  lease: createLeaseSystem,
  newspaper: createNewspaperSystem,
}

/**
 * Runs a transcript and returns it with the actual output.
 *
 * @throws {Error} On an unknown command.
 */
export function runTranscript(text: string): string {
  const runner = new TranscriptRunner()
  const blocks = text.trim().split(/\n\s*\n/)
  const results = blocks.map((block) => {
    const [lines = ''] = block.split(/\n?----/)
    const commands = lines.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
    if (commands.length === 0) return lines
    const output = commands.flatMap((command) => runner.execute(command))
    return [lines, '----', ...output].join('\n')
  })
  return `${results.join('\n\n')}\n`
}

type Args = readonly string[]
/** The commands that map to external operations, by their first one or two words. */
const OPERATIONS: Readonly<Record<string, (args: Args) => ExternalOperation>> = {
  crash: ([process = '']) => ({ op: 'crash', process }),
  stop: ([process = '']) => ({ op: 'stop', process }),
  pause: ([process = '']) => ({ op: 'pause', process }),
  resume: ([process = '']) => ({ op: 'resume', process }),
  'power off': ([host = '']) => ({ op: 'powerOff', host }),
  'power on': ([host = '']) => ({ op: 'powerOn', host }),
  partition: ([from = '', arrow, to = '']) => ({ op: 'partition', from, to, oneWay: arrow === '→' }),
  heal: ([from = '', , to = '']) => ({ op: 'heal', from, to }),
  reset: ([from = '', , to = '']) => ({ op: 'reset', from, to }),
  delay: ([from = '', , to = '', duration = '']) => ({ op: 'delay', from, to, ms: parseDurationMs(duration) }),
  skew: ([host = '', duration = '']) => ({ op: 'skew', host, ms: parseDurationMs(duration) }),
  'slow disk': ([host = '', duration = '']) => ({ op: 'slowDisk', host, ms: parseDurationMs(duration) }),
  'fill disk': ([host = '']) => ({ op: 'fillDisk', host }),
  'free disk': ([host = '']) => ({ op: 'freeDisk', host }),
  'lose disk': ([process = '']) => ({ op: 'loseDisk', process }),
}

class TranscriptRunner {
  private system: ActorSystem = createRequestSystem()
  private trace = new CausalTrace()
  private out: string[] = []

  execute(command: string): readonly string[] {
    this.out = []
    const args = command.split(/\s+/)
    const operation = OPERATIONS[args.slice(0, 2).join(' ')]
    const [verb = ''] = args
    const rest = args.slice(operation === undefined ? 1 : 2)
    const deadLettersBefore = this.system.counts.deadLetters
    if (operation !== undefined) this.system.operate(operation(rest))
    else if (OPERATIONS[verb] !== undefined) this.system.operate(OPERATIONS[verb](rest))
    else this.runCommand(verb, rest, command)
    const lost = this.system.counts.deadLetters - deadLettersBefore
    if (lost > 0 && verb !== 'system') this.out.push(`(dead letters: ${lost})`)
    return this.out
  }

  private runCommand(verb: string, [name = '', ...rest]: Args, command: string): void {
    switch (verb) {
      case 'system':
        return this.begin(name)
      case 'run':
        return this.system.run(this.system.now + parseDurationMs(name))
      case 'start':
        this.system.operate({ op: 'spawn', address: name, machine: rest[0] ?? getRole(name), input: {} })
        return
      case 'show':
        return void this.out.push(this.describeActor(name))
      case 'disk':
        return void this.out.push(...this.disk(name))
      case 'why':
        return this.why(name)
      default:
        throw new Error(`Unknown transcript command "${command}"`)
    }
  }

  private begin(name: string): void {
    const createSystem = SAMPLE_SYSTEMS[name]
    if (createSystem === undefined)
      throw new Error(`Unknown sample system "${name}"; expected one of ${Object.keys(SAMPLE_SYSTEMS).join(', ')}`)
    this.system = createSystem()
    this.trace = new CausalTrace()
    this.system.observers.trace.subscribe(this.trace.sink)
    this.system.observers.trace.subscribe((record) => this.out.push(formatRecord(record)))
    this.out.push(...this.system.addresses.map((address) => this.describeActor(address)))
  }

  private describeActor(address: Address): string {
    const snapshot = this.system.snapshot(address)
    if (snapshot === undefined) return `${address} is not running`
    const context = Object.entries(snapshot.context as object)
      .filter(([, value]) => value !== '')
      .map(([key, value]) => `${key} ${formatCompact(value)}`)
    return `${address} is ${[formatStateValue(snapshot.value), ...context].join(', ')}`
  }

  private disk(process: Address): readonly string[] {
    const disk = this.system.internals.disks.get(process)
    return [`written ${formatCompact(disk?.written ?? {})}, synced ${formatCompact(disk?.synced ?? {})}`]
  }

  private why(address: Address): void {
    const record = this.trace.findLast(matchStateChange(address))
    if (record === undefined) throw new Error(`${address} never changed its state`)
    this.out.push(...this.trace.causalChain(record).map(formatRecord))
  }
}

/** Formats a record's time, sender, receiver, event and state change. */
function formatRecord({ at, from, to, event, before, after, crash }: TraceRecord): string {
  const time = formatTime(at).padEnd(14)
  if (crash !== undefined) return `${time}${to} crashes: ${crash.split('\n')[0]?.replace(/^\w*Error: /, '')}`
  const [previous, current] = [before ?? '', after ?? ''].map(formatStateValue) as [string, string]
  if (event.type === ACTOR_START_EVENT) return `${time}${to} starts in state ${current}`
  const transition = previous === current ? '' : `   [${previous} → ${current}]`
  return `${time}${from === to ? `${to}: ` : `${from} → ${to}: `}${formatEvent(event)}${transition}`
}

/** Formats an `after` timer by its delay name, and any other event with its fields. */
function formatEvent(event: { readonly type: string }): string {
  const timer = /^xstate\.after\.(.+?)\./.exec(event.type)?.[1]
  if (timer !== undefined) return `timer "${timer}" fired`
  const { type, ...rest } = event
  const fields = Object.entries(rest).filter(([key, value]) => key !== 'channel' && value !== '')
  return [type, ...fields.map(([key, value]) => `${key} ${formatIfTimestamp(key, value)}`)].join(' ')
}

/** Formats a value as JSON without quotes or `type` fields. */
function formatCompact(value: unknown): string {
  const text = JSON.stringify(value, (key, part: unknown) =>
    key === 'type' ? undefined : formatIfTimestamp(key, part),
  )
  return text.replaceAll('"', '').replaceAll(/([:,])/g, '$1 ')
}
/** Formats the value of a numeric `…At` field as a time of day. */
const formatIfTimestamp = (key: string, value: unknown): unknown =>
  key.endsWith('At') && typeof value === 'number'
    ? new Date(value).toISOString().slice(11, 19).replaceAll(':', '.')
    : value

const getRole = (address: Address): string => address.slice(0, address.indexOf('/'))
const formatTime = (ms: number): string => (ms < 1_000 ? `${trim(ms)} ms` : `${trim(ms / 1_000)} s`)
const trim = (number: number): string => String(Math.round(number * 1_000_000) / 1_000_000)

/** Parses a duration such as `400ms`, `5s` or `-2m`. */
function parseDurationMs(text: string): number {
  const [, number, unit] = /^(-?[\d.]+)(ms|s|m)$/.exec(text) ?? []
  if (number === undefined) throw new Error(`"${text}" is not a duration: use 400ms, 5s or 2m`)
  return Number(number) * (unit === 'ms' ? 1 : unit === 's' ? 1_000 : 60_000)
}
