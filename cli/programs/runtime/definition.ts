/** What the expression that `buildProgram` writes hands to the runtime. */

export interface ProgramManifest {
  /** Paths are relative to the program's package. */
  readonly entry: string
  readonly isModule: boolean
  /** The files that use `import.meta`, `__dirname` or `__filename`. */
  readonly files: readonly string[]
  /** The optional imports that were not installed. */
  readonly missing: readonly string[]
}

export interface ProgramDefinition extends ProgramManifest {
  readonly sourceMap: string
  /** A cache that all instances of the program share. */
  readonly shared: Record<string, unknown>
  /** The object in which the program's free variables are looked up. */
  readonly scope: object
  /** Creates an error on the line before the user's code. */
  createOrigin(): Error
  defineMain(require: unknown, hooks: object, promise: unknown): () => PromiseLike<void> | undefined
}

declare const hostGlobal: typeof globalThis

/** The real global object. Only what is synchronous and deterministic may be taken from it. */
export const host = hostGlobal

let definition: ProgramDefinition

export const getDefinition = (): ProgramDefinition => definition

export function setDefinition(value: ProgramDefinition): void {
  definition = value
}
