/** Loads a file for its machines alone. It may be part of an application that cannot run here, or that never ends. */
import { resolve } from 'node:path'
import * as xstate from 'xstate'
import { InvalidInputError } from '../../common/errors.ts'
import { containBackgroundWork } from '../../input/background-work.ts'
import { describeUserError, listUserFrames } from '../../input/import-module.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { loadTestFile, type TestFile } from './test-file.ts'

/** How long a top-level `await` may take after the file has created a machine. */
const AWAIT_LIMIT_MS = 5_000
const MAX_NAMED_IMPORTS = 3

export interface ApplicationFile extends TestFile {
  /** The machines that the file has created, also those that it does not export. */
  readonly created?: readonly xstate.AnyStateMachine[]
  /** Why the file did not run to its end. */
  readonly failure?: InvalidInputError | undefined
}

export async function loadApplicationFile(file: string): Promise<ApplicationFile> {
  containBackgroundWork((error) => describeUserError(file, error))
  const created: xstate.AnyStateMachine[] = []
  const specifiersByError = new Map<unknown, string>()
  let failure: InvalidInputError | undefined
  let timer: NodeJS.Timeout | undefined
  let interrupt: (error: Error) => void
  const interruption = new Promise<never>((_, reject) => {
    interrupt = reject
  })
  const observed = observeMachines(xstate, (machine) => {
    // A machine of an imported module must not pass for the one that the file failed to create.
    const isOwn = listUserFrames(new Error()).some(({ path, isAwaiting }) => !isAwaiting && path === resolve(file))
    if (!isOwn) return
    created.push(machine)
    const message = `a top-level await is still pending after ${AWAIT_LIMIT_MS / 1_000} s`
    timer ??= setTimeout(() => interrupt(new Error(message)), AWAIT_LIMIT_MS)
  })
  const loaded = await loadTestFile(file, {
    loaders: { xstate: () => observed },
    loadsOnDemand: true,
    importFallback(error, specifier) {
      // A module that uses a failed import fails with the same error.
      specifiersByError.getOrInsert(error, specifier)
      return createFailedModule(error)
    },
    async awaitEvaluation(evaluation) {
      try {
        await Promise.race([evaluation, interruption])
      } catch (error) {
        specifiersByError.delete(error)
        failure = new InvalidInputError(describeUserError(file, error))
      }
      clearTimeout(timer)
    },
  })
  reportSkippedImports([...new Set(specifiersByError.values())])
  return { ...loaded, created, failure }
}

/** Omits the reasons. If the machine needs one of these imports, its error is reported in full. */
function reportSkippedImports(specifiers: readonly string[]): void {
  if (specifiers.length === 0) return
  const subject = specifiers.length === 1 ? 'an import' : `${specifiers.length} imports`
  const names = specifiers.slice(0, MAX_NAMED_IMPORTS).map((specifier) => `'${specifier}'`)
  const rest = specifiers.length > names.length ? ` and ${specifiers.length - names.length} more` : ''
  printErrorLine(`warning: skipped ${subject} that could not be loaded: ${names.join(', ')}${rest}`)
}

/** Most imports serve only actions and actors. This module throws when it is used, so no value is ever made up. */
function createFailedModule(error: unknown): object {
  const fail = (): never => {
    throw error
  }
  // `await` reads `then`.
  return new Proxy({}, { get: (_, name) => (name === 'then' ? undefined : fail()), has: fail, ownKeys: fail })
}

/** Copies XState's exports, or a result of `setup`, with functions that report each machine that they create. */
function observeMachines(api: object, onCreate: (machine: xstate.AnyStateMachine) => void): object {
  const copy: Record<string, unknown> = { ...api }
  for (const name of ['createMachine', 'setup', 'extend']) {
    const original = copy[name]
    if (typeof original !== 'function') continue
    copy[name] = (...args: unknown[]) => {
      const result = original(...args)
      if (name !== 'createMachine') return observeMachines(result, onCreate)
      onCreate(result)
      return result
    }
  }
  return copy
}
