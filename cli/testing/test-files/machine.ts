/** Finds the machine named on the command line. */

import { existsSync } from 'node:fs'
import { type AnyStateMachine, createMachine } from 'xstate'
import { getErrorMessage } from '#actor-model/base/error-message'
import { tryCall } from '#actor-model/base/try-call'
import type { ApiProfile } from '#api/schema/schema'
import { parseJsonInput } from '#base/encoding/syntax-errors'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import type { MachinePreference } from '#runtime/cluster/statecharts/machine-name'
import { getRole, isBuiltInComponent } from '#runtime/cluster-state/names/component-name'
import { listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { InvalidInputError } from '../../common/errors.ts'
import { readTextFile } from '../../common/text-file.ts'
import { isModulePath, listExports } from '../../input/import-module.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { type ApplicationFile, loadApplicationFile } from './application-file.ts'
import { callFactory, type MachineFactory } from './machine-factory.ts'
import { isModel, loadTestFile } from './test-file.ts'

interface LoadOptions {
  /** What a built-in name means if it fits several machines. Default `'worker'`. */
  readonly preference?: MachinePreference
  /** The kinds that the name can refer to. Default: those of the default Kubernetes version. */
  readonly profile?: ApiProfile
  /** Whether the command needs nothing of a file but the machine, so that its other problems are only warnings. */
  readonly isLenient?: boolean
  /** Whether a lenient command runs the machine's guards. A function that returns the machine then gets no placeholders. */
  readonly runsGuards?: boolean
}

/**
 * Returns `kubelet` for `kubelet/node-1`, because all instances of a component run the same machines. Any other
 * argument stays as it is, including the path of a file or folder that exists.
 */
export function omitHost(argument: string): string {
  const namesInstance = /^[\w-]+\/[\w-]+$/.test(argument) && isBuiltInComponent(argument) && !existsSync(argument)
  return namesInstance ? getRole(argument) : argument
}

/** Whether `loadMachine` takes the name for a file of the user's, and not for a built-in machine. */
export const isMachineFile = (name: string): boolean => isModulePath(name.split('#')[0] ?? '') || name.endsWith('.json')

/** @param name A built-in machine as `findBuiltInMachine` takes it, `FILE[#NAME]`, or a JSON file with a configuration. */
export async function loadMachine(name: string, options: LoadOptions = {}): Promise<AnyStateMachine> {
  const { preference, profile } = options
  const [file = '', choice] = name.split('#')
  if (isModulePath(file)) return importMachine(file, choice, options)
  if (name.endsWith('.json')) return readMachineConfig(name)
  const { findBuiltInMachine } = await import('#runtime/cluster/statecharts/machine-name')
  const { getConfiguredProfile } = await import('../../input/config.ts')
  const { machine, related } = findBuiltInMachine(omitHost(name), preference, profile ?? getConfiguredProfile())
  if (machine.id !== name)
    printErrorLine(`Using the machine ${machine.id}.${related.length === 0 ? '' : ` Related: ${related.join(', ')}.`}`)
  return machine
}

function readMachineConfig(file: string): AnyStateMachine {
  const text = readTextFile(file)
  try {
    const config = parseJsonInput(text) as AnyStateMachine['config'] | null
    if (config?.states === undefined) throw new Error('it has no states')
    return createMachine(config)
  } catch (error) {
    throw new InvalidInputError(`${file}: not the configuration of an XState 5 machine: ${getErrorMessage(error)}`)
  }
}

/** @param choice The name of an export, or the id of a machine. */
async function importMachine(
  file: string,
  choice: string | undefined,
  { isLenient = false, runsGuards = false }: LoadOptions,
): Promise<AnyStateMachine> {
  const loaded: ApplicationFile = await (isLenient ? loadApplicationFile(file) : loadTestFile(file))
  const machine = chooseMachine(file, loaded, choice, isLenient && !runsGuards)
  if (loaded.failure !== undefined)
    printErrorLine(
      `warning: ${loaded.failure.message}\n  Using the machine ${machine.id}, which was created before that.`,
    )
  if (listTransitionDefinitions(machine).some((transition) => 'cond' in transition))
    printErrorLine(`warning: ${file}: "cond" of XState 4 is ignored; XState 5 calls it "guard"`)
  return machine
}

function chooseMachine(
  file: string,
  loaded: ApplicationFile,
  choice: string | undefined,
  allowsPlaceholders: boolean,
): AnyStateMachine {
  const { exported, failure, created = [] } = loaded
  const candidates = listMachines(loaded)
  const machines = [...new Set(candidates.values())]
  const chosen = candidates.get(choice ?? 'default') ?? [...machines, ...created].find(({ id }) => id === choice)
  const machine = choice === undefined && machines.length === 1 ? machines[0] : chosen
  if (machine !== undefined) return machine
  for (const [name, value] of listCandidates(exported))
    if (name === choice || machines.length === 0) rejectOtherXStateVersion(value, `${file}#${name}`)
  for (const model of loaded.models) rejectOtherXStateVersion(model.machine, `${file}: the model`)
  if (failure !== undefined && (machines.length === 0 || choice !== undefined)) throw failure
  const factory = listExports(exported).find(([name]) => name === choice)?.[1]
  if (typeof factory === 'function')
    return callFactory(`${file}#${choice}`, factory as MachineFactory, allowsPlaceholders)
  if (machines.length === 0)
    throw new InvalidInputError(
      `${file}: has no XState 5 machine; export the result of createMachine, or pass it to testModel. ` +
        suggestFactories(file, exported) +
        'To draw the run of a scenario, use orrery draw with --timeline, --sequence or --lifecycle.',
    )
  const names = [...candidates.keys()].map((key) => `${file}#${key}`)
  throw new InvalidInputError(`${file}: choose a machine: ${names.join(', ')}`)
}

/** Returns a sentence that names the exported functions, if there are any. None is called unasked. */
function suggestFactories(file: string, exported: unknown): string {
  const isCallable = (value: unknown): boolean => typeof value === 'function' && !/^class\b/.test(String(value))
  const names = listExports(exported).flatMap(([name, value]) => (isCallable(value) ? `${file}#${name}` : []))
  if (names.length === 0) return ''
  const alternatives = new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(names)
  return `If an exported function returns it, write ${alternatives}. `
}

/** Lists the exports by name, with the machine of each model in its place. */
function listCandidates(exported: unknown): [name: string, value: unknown][] {
  const exports = [['default', exported] as const, ...listExports(exported)]
  return exports.map(([name, value]) => [name, isModel(value) ? value.machine : value])
}

/** Returns a file's machines. The key is the export name, or the machine's ID if it is not exported. */
function listMachines({ exported, models, created = [] }: ApplicationFile): Map<string, AnyStateMachine> {
  const machines = new Map<string, AnyStateMachine>()
  for (const [name, value] of listCandidates(exported)) if (isMachine(value)) machines.set(name, value)
  const tested = models.map(({ machine }) => machine)
  const hasNoMachine = machines.size + tested.length === 0
  for (const [name, value] of hasNoMachine ? listExports(exported) : []) {
    const machine = created.find(({ config }) => config === value) ?? tryConfiguration(value)
    if (machine !== undefined) machines.set(name, machine)
  }
  for (const machine of hasNoMachine ? created : tested) {
    if (!isMachine(machine) || [...machines.values()].includes(machine)) continue
    let name = machine.id
    for (let count = 2; machines.has(name); count++) name = `${machine.id}-${count}`
    machines.set(name, machine)
  }
  return machines
}

/** Creates a machine from an exported configuration, which another file would pass to `createMachine`. */
function tryConfiguration(value: unknown): AnyStateMachine | undefined {
  const config = Object(value)
  if (!('states' in config)) return undefined
  const hasStart = typeof config.initial === 'string' || config.type === 'parallel'
  if (!hasStart || typeof config.states !== 'object' || 'transition' in config) return undefined
  // A part of a larger configuration can have targets outside itself, for which this throws.
  return tryCall(() => createMachine(config))
}
