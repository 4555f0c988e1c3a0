/**
 * The state of a program, as the list of its inputs. The live instance is only a cache, which a fork or a rewind
 * rebuilds from the list when it next needs it. See docs/decisions/0036-programs-run-in-the-simulation.md.
 */
import type { ProgramInput, ProgramInstance, ProgramReference } from '#protocol/program'
import { requireProgram } from '#protocol/program-registry'
import { hashString } from '#runtime/contract'
import type { ContainerFileSystem } from '../files.ts'
import { openProgramFiles } from './files.ts'

/** An input, with everything that the program can read while it handles that. */
interface LoggedInput {
  readonly input: ProgramInput
  readonly monotonicMs: number
  readonly wallClockMs: number
  readonly files: ContainerFileSystem
}

function handleInput(instance: ProgramInstance, { input, monotonicMs, wallClockMs, files: fileSystem }: LoggedInput) {
  const { files, writes, unknownPaths, getWritesHash } = openProgramFiles(fileSystem)
  const effects = instance.handle(input, { monotonicMs, wallClockMs, files })
  return { effects, writes, unknownPaths, effectsHash: hashString(JSON.stringify([effects, getWritesHash()])) }
}

/** The instance that has handled exactly the inputs of a log. Whichever fork continues first takes it. */
const instances = new WeakMap<InputLog, ProgramInstance>()

/** An immutable linked list. Its links are private, so that nothing which walks a snapshot follows them. */
export class InputLog {
  readonly length: number
  /** A hash of the effects of the last input. */
  readonly effectsHash: number
  readonly #previous: InputLog | undefined
  readonly #last: LoggedInput

  private constructor(previous: InputLog | undefined, last: LoggedInput, effectsHash: number) {
    this.length = (previous?.length ?? 0) + 1
    this.effectsHash = effectsHash
    this.#previous = previous
    this.#last = last
  }

  /**
   * Lets the program handle one more input, and returns the longer log with the program's effects and file writes.
   *
   * @throws {Error} When the program has to be rebuilt, and does not repeat its effects.
   */
  static append(log: InputLog | undefined, program: ProgramReference, next: LoggedInput) {
    const instance = (log && instances.get(log)) ?? InputLog.#rebuild(log, program)
    if (log !== undefined) instances.delete(log)
    const { effectsHash, ...result } = handleInput(instance, next)
    const inputLog = new InputLog(log, next, effectsHash)
    instances.set(inputLog, instance)
    return { inputLog, ...result }
  }

  static #rebuild(log: InputLog | undefined, program: ProgramReference): ProgramInstance {
    const entries: InputLog[] = []
    for (let entry = log; entry !== undefined; entry = entry.#previous) entries.push(entry)
    const instance = requireProgram(program).createInstance()
    for (const entry of entries.reverse()) {
      if (handleInput(instance, entry.#last).effectsHash === entry.effectsHash) continue
      throw new Error(
        `the program ${program.name} is not deterministic: when it was rebuilt after a fork or a rewind, its input ${entry.length} (${entry.#last.input.type}) had other effects. Look for state that outlives the process, such as a property of a built-in object`,
      )
    }
    return instance
  }
}
