/** Finds the machine named on the command line. */
import { type AnyStateMachine, createMachine } from 'xstate'
import type { ApiProfile } from '#api/schema/schema'
import { getErrorMessage } from '#runtime/error-message'
import { isMachine } from '#runtime/xstate/actor-kind'
import { InvalidInputError } from '../errors.ts'
import { findBuiltInMachine } from '../input/machine-name.ts'
import { readTextFile } from '../input/manifests.ts'
import { isModulePath } from '../inspector/run-input.ts'
import { printErrorLine } from '../output/terminal.ts'
import { isModel } from './model-scenarios.ts'
import { loadTestFile } from './test-file.ts'

/**
 * @param name A built-in machine as `findBuiltInMachine` takes it, `FILE[#NAME]`, or a JSON file with a configuration.
 * @param options.prefersLifecycle Whether a kind means its lifecycle rather than its controller.
 * @param options.profile The kinds that `name` can refer to. Default: those of the default Kubernetes version.
 */
export async function loadMachine(
  name: string,
  { prefersLifecycle = false, profile }: { readonly prefersLifecycle?: boolean; readonly profile?: ApiProfile } = {},
): Promise<AnyStateMachine> {
  const [file = '', choice] = name.split('#')
  if (isModulePath(file)) return importMachine(file, choice)
  if (name.endsWith('.json')) return readMachineConfig(name)
  const { machine, related } = findBuiltInMachine(name, prefersLifecycle, profile)
  if (machine.id !== name)
    printErrorLine(`Using the machine ${machine.id}.${related.length === 0 ? '' : ` Related: ${related.join(', ')}.`}`)
  return machine
}

function readMachineConfig(file: string): AnyStateMachine {
  const text = readTextFile(file)
  try {
    const config = JSON.parse(text)
    if (config?.states === undefined) throw new Error('it has no states')
    return createMachine(config)
  } catch (error) {
    throw new InvalidInputError(`${file}: not the configuration of an XState 5 machine: ${getErrorMessage(error)}`)
  }
}

/** @param choice The name of an export, or the id of a machine. */
async function importMachine(file: string, choice: string | undefined): Promise<AnyStateMachine> {
  const candidates = await listMachines(file)
  const machines = [...new Set(candidates.values())]
  if (machines.length === 0)
    throw new InvalidInputError(
      `${file}: has no XState 5 machine; export the result of createMachine, or pass it to testModel. ` +
        'To draw the run of a scenario, use orrery draw with --timeline, --sequence or --lifecycle.',
    )
  const chosen = candidates.get(choice ?? 'default') ?? machines.find(({ id }) => id === choice)
  const machine = choice === undefined && machines.length === 1 ? machines[0] : chosen
  if (machine !== undefined) return machine
  const names = [...candidates.keys()].map((key) => `${file}#${key}`)
  throw new InvalidInputError(`${file}: choose a machine: ${names.join(', ')}`)
}

/** Returns a file's machines. The key is the export name, or the machine's ID if it is not exported. */
async function listMachines(file: string): Promise<Map<string, AnyStateMachine>> {
  const { exported, models } = await loadTestFile(file)
  const machines = new Map<string, AnyStateMachine>()
  for (const [name, value] of Object.entries({ default: exported, ...(exported as object) })) {
    const machine = isModel(value) ? value.machine : value
    if (isMachine(machine)) machines.set(name, machine)
  }
  for (const { machine } of models) {
    if (!isMachine(machine) || [...machines.values()].includes(machine)) continue
    let name = machine.id
    for (let count = 2; machines.has(name); count++) name = `${machine.id}-${count}`
    machines.set(name, machine)
  }
  return machines
}
