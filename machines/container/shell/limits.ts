/** Bounds on the real time and memory that one container's scripts can take from the simulator. */
import type { SimulationGapId } from '#api/assumptions/features'
import type { FileEntry } from '../files.ts'

/** The outcome of the script cannot be determined, so the whole script continues as an unknown program. */
export class UnsupportedScriptError extends Error {
  override name = 'UnsupportedScriptError'
  readonly feature: SimulationGapId

  constructor(detail: string, feature: SimulationGapId = 'shell-syntax') {
    super(detail)
    this.feature = feature
  }
}

const KIB = 1_024
const MIB = KIB * KIB

export const SHELL_LIMITS = {
  processes: 128,
  'listening ports': 64,
  'followed files': 64,
  'nested commands': 256,
  'levels of nested syntax': 64,
  'tokens in an arithmetic expression': 256,
  'parts of a brace expansion': 16 * KIB,
  'comparisons in a pattern match': 8 * MIB,
  functions: 256,
  arguments: KIB,
  variables: 4 * KIB,
  'characters in IFS': 128,
  'characters in a path': 4 * KIB,
  'characters in a pattern': KIB,
  'characters in a script': 256 * KIB,
  'characters in a command': 2 * MIB,
  'characters in variables': 2 * MIB,
  'characters of generated output': MIB,
  'characters in a pipe or file': 8 * MIB,
  'characters in all files': 32 * MIB,
  'steps at once': 200_000,
} as const

/** @throws {UnsupportedScriptError} When `amount` exceeds the limit. */
export function checkShellLimit(limit: keyof typeof SHELL_LIMITS, amount: number): void {
  if (amount > SHELL_LIMITS[limit])
    throw new UnsupportedScriptError(`more than ${SHELL_LIMITS[limit]} ${limit}`, 'shell-limit')
}

/** @throws {UnsupportedScriptError} When the file has binary data, which a script would take for no text. */
export function rejectBinaryFile(file: FileEntry | undefined, path: string): void {
  if (file?.blocks !== undefined) throw new UnsupportedScriptError(`reading the binary file ${path}`, 'shell-limit')
}

/** Processing this much text counts as one interpreter step. */
export const CHARACTERS_PER_SHELL_INTERPRETER_STEP = 128

/** Counts the work of processing text against the container's step budget. Call it before doing the work. */
export function consumeShellStepBudgetForText(run: { steps: number }, characters: number): void {
  const steps = run.steps + Math.floor(characters / CHARACTERS_PER_SHELL_INTERPRETER_STEP)
  checkShellLimit('steps at once', steps)
  run.steps = steps
}
