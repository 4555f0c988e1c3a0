/** The flag `--state` of the commands that read lifecycles. */
import { Option } from '@commander-js/extra-typings'
import { getErrorMessage } from '#actor-model/base/error-message'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject } from '#protocol/objects'
import type { StateFunction } from '#runtime/inspection/lifecycle/states'
import { InvalidInputError } from '../../common/errors.ts'
import { isModulePath } from '../../input/import-module.ts'
import { loadTestFile } from './test-file.ts'

export const createStateOption = () =>
  new Option(
    '--state <field>',
    "where to read an object's state from: a field such as status.health, or a module that exports the function `state`",
  )

export async function loadStateFunction(source: string | undefined): Promise<StateFunction | undefined> {
  if (source === undefined) return undefined
  if (!isModulePath(source)) return (object) => readField(object, source)
  const state = await importStateFunction(source)
  if (state === undefined) throw new InvalidInputError(`${source}: exports no function named state`)
  return state
}

/** Returns the export `state` of a module, if that is a function. */
export async function importStateFunction(file: string): Promise<StateFunction | undefined> {
  const { state } = (await loadTestFile(file)).exported as { state?: unknown }
  if (typeof state !== 'function') return undefined
  return (object) => {
    try {
      return state(object)
    } catch (error) {
      throw new InvalidInputError(`${file}: state() threw for ${object.metadata.name}: ${getErrorMessage(error)}`)
    }
  }
}

function readField(object: ApiObject, path: string): string | undefined {
  let value: unknown = object
  for (const key of path.replace(/^\./, '').split('.')) value = getOwnProperty(Object(value), key)
  if (value === undefined || value === null) return undefined
  if (typeof value === 'object') throw new InvalidInputError(`--state ${path}: expected a string, number or boolean`)
  return String(value)
}
