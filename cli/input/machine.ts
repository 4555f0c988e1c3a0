/** Finds the machine named on the command line. */
import { existsSync } from 'node:fs'
import { type AnyStateMachine, createMachine } from 'xstate'
import { lifecycleMachines } from '#inspection/lifecycle/machines'
import { builtInMachines } from '#machines/catalogue'
import { getErrorMessage, InvalidInputError } from '../errors.ts'
import { isModulePath } from '../inspector/run-input.ts'
import { importModule } from './load.ts'
import { readTextFile } from './manifests.ts'

/** @param name The id of a built-in machine or lifecycle, `FILE[#export]`, or a JSON file with a configuration. */
export async function loadMachine(name: string): Promise<AnyStateMachine> {
  const [file = '', exportName] = name.split('#')
  if (isModulePath(file)) return importMachine(file, exportName)
  if (name.endsWith('.json')) return readMachineConfig(name)
  const machines = [...builtInMachines, ...lifecycleMachines]
  const machine = machines.find(({ id }) => id === name)
  if (machine !== undefined) return machine
  const similar = machines.map(({ id }) => id).filter((id) => id.includes(name) || name.includes(id))
  similar.sort((a, b) => Number(b.startsWith(name)) - Number(a.startsWith(name)))
  throw new InvalidInputError(
    `no machine "${name}"; ${similar.length === 0 ? 'orrery machines lists them' : `did you mean ${similar.join(', ')}?`}`,
  )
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

/** Checks the shape, because the module may use another copy of XState. */
const isMachine = (value: unknown): value is AnyStateMachine =>
  typeof value === 'object' && value !== null && 'root' in value && 'getInitialSnapshot' in value

async function importMachine(file: string, exportName: string | undefined): Promise<AnyStateMachine> {
  if (!existsSync(file)) throw new InvalidInputError(`${file}: there is no such file`)
  const module = await importModule(file)
  const candidates = new Map(
    Object.entries({ default: module, ...(module as object) }).flatMap(([key, value]) =>
      isMachine(value) ? [[key, value]] : [],
    ),
  )
  if (candidates.size === 0)
    throw new InvalidInputError(`${file}: exports no XState 5 machine; export the result of createMachine`)
  const names = [...candidates.keys()]
  const machine = candidates.get(exportName ?? (names.length === 1 ? String(names[0]) : 'default'))
  if (machine === undefined)
    throw new InvalidInputError(`${file}: choose a machine: ${names.map((key) => `${file}#${key}`).join(', ')}`)
  return machine
}
