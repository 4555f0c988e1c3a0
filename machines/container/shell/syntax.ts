/** The syntax tree of a shell script, as plain data. */

/**
 * Part of a shell word: literal text, a variable, a command substitution or arithmetic. Quoted parts are not split into
 * fields.
 */
export type ShellWordPart =
  | { readonly is: 'text'; readonly text: string; readonly quoted: boolean }
  | ShellParameter
  | { readonly is: 'output'; readonly of: ShellScript; readonly quoted: boolean }
  | { readonly is: 'arithmetic'; readonly expression: ShellWord; readonly quoted: boolean }
  /** A word that is expanded as in an assignment. */
  | { readonly is: 'value'; readonly word: ShellWord }
  | UnsupportedSyntax
export type ShellWord = readonly ShellWordPart[]

/** The shell that reads a script: BusyBox ash, Bash, or Debian's dash, which has no extensions to POSIX. */
export type ShellDialect = 'ash' | 'bash' | 'dash'

/** Valid syntax that the interpreter lacks. It is reported when the script reaches it. */
export interface UnsupportedSyntax {
  readonly is: 'unsupported'
  readonly detail: string
}

export interface ShellParameter {
  readonly is: 'variable'
  readonly name: string
  readonly operation?: ShellParameterOperation
  /** True for `${!name}`, where the variable holds the name of another. */
  readonly isIndirect?: boolean
  readonly quoted: boolean
}
/** An `operator` is spelled as in the script, such as `:-` or `##`. */
export type ShellParameterOperation =
  | { readonly is: 'length' }
  | { readonly is: 'default'; readonly operator: string; readonly word: ShellWord }
  | { readonly is: 'remove'; readonly operator: string; readonly pattern: ShellWord }
  | { readonly is: 'replace'; readonly operator: string; readonly pattern: ShellWord; readonly word: ShellWord }
  | { readonly is: 'slice'; readonly offset: ShellWord; readonly length: ShellWord | undefined }
  | { readonly is: 'case'; readonly operator: string }

export interface ShellRedirect {
  readonly descriptor: number
  /** `overwrite` is `>|`, which ignores `set -C`. The word of `text` is the input itself, as in a here-document. */
  readonly mode: 'read' | 'read-write' | 'write' | 'overwrite' | 'append' | 'copy' | 'text'
  readonly word: ShellWord
}
export interface ShellAssignment {
  readonly name: string
  readonly word: ShellWord
}

export interface ShellSimpleCommand {
  readonly is: 'simple'
  readonly assignments: readonly ShellAssignment[]
  readonly words: readonly ShellWord[]
  readonly redirects: readonly ShellRedirect[]
}
export interface ShellCommandGroup {
  readonly is: 'group'
  readonly body: ShellScript
  /** True for `( … )`, whose variable changes do not affect the parent shell. */
  readonly subshell: boolean
}
export interface ShellIfCommand {
  readonly is: 'if'
  readonly condition: ShellScript
  readonly then: ShellScript
  readonly otherwise: ShellScript
}
export interface ShellWhileLoop {
  readonly is: 'loop'
  readonly condition: ShellScript
  /** True for `while`, false for `until`. */
  readonly continuesOnSuccess: boolean
  /** The third expression of `for ((…))`. */
  readonly update?: ShellScript
  readonly body: ShellScript
}
export interface ShellForLoop {
  readonly is: 'for'
  readonly name: string
  readonly words: readonly ShellWord[]
  readonly body: ShellScript
}
export interface ShellCaseCommand {
  readonly is: 'case'
  readonly word: ShellWord
  readonly arms: readonly { readonly patterns: readonly ShellWord[]; readonly body: ShellScript }[]
}
/** One test within `[[ … ]]`. */
export interface ShellTest {
  readonly is: 'test'
  readonly operator: string
  readonly operands: readonly ShellWord[]
}
/** A command with words, which are expanded before it runs. */
export type ExpandableShellCommand =
  | ShellSimpleCommand
  | ShellForLoop
  | ShellCaseCommand
  | ShellTest
  | { readonly is: 'redirected'; readonly command: ShellCommand; readonly redirects: readonly ShellRedirect[] }
export type ShellCommand =
  | ExpandableShellCommand
  | ShellCommandGroup
  | ShellIfCommand
  | ShellWhileLoop
  /** `[[ … ]]` or `(( … ))`, as a list of tests that counts as one command. */
  | { readonly is: 'conditional'; readonly body: ShellScript }
  | { readonly is: 'function'; readonly name: string; readonly body: ShellScript }
  | UnsupportedSyntax

export interface ShellPipeline {
  readonly negated: boolean
  readonly commands: readonly ShellCommand[]
}
/** A list such as `a && b || c`. Each later pipeline runs only if the previous exit status matches its `after`. */
export interface ShellAndOrList {
  readonly first: ShellPipeline
  readonly rest: readonly { readonly after: 'success' | 'failure'; readonly pipeline: ShellPipeline }[]
  readonly background: boolean
}
export type ShellScript = readonly ShellAndOrList[]
