import type { Invocation, Workspace } from './workspace.ts'

export type Assertion = (invocation: Invocation) => unknown

/** One invocation of `orrery`. In `command` and `flags`, `$NAME` is a variable of the workspace. */
export interface Case {
  /** The words after `orrery`. The flags among them support the case, and do not count as tested. */
  readonly command: string
  /** Asserts the effect of the command itself. */
  readonly effect?: Assertion
  /** The flags to append, each with an assertion that would fail without it. The assertions run in order. */
  readonly flags?: Readonly<Record<string, Assertion>>
  /**
   * Flags that the soak leaves out of a second invocation, in which their assertions must fail. An assertion that
   * something is absent needs this control, because it would otherwise outlive what it looks for.
   */
  readonly control?: readonly string[]
  /** The contents of the working directory, by path. */
  readonly files?: Readonly<Record<string, string>>
  /** The programs that must be on the PATH. */
  readonly needs?: readonly string[]
  readonly prepare?: (workspace: Workspace) => unknown
  /** For a command that keeps running: the output after which the assertions start. */
  readonly readyWhen?: RegExp
  /** Runs the command in a pseudo-terminal. */
  readonly terminal?: true
  /** The case cannot run in the test's process, for example because it needs threads, signals or the process's exit. */
  readonly needsProcess?: true
  /** Leaves the case to the soak. Another test must cover the same feature. */
  readonly soak?: boolean
  /** Default 0. */
  readonly exitCode?: number
}

export const formatCommandLine = ({ command, flags = {} }: Case, omitted: readonly string[] = []): string =>
  [command, ...Object.keys(flags).filter((flag) => !omitted.includes(flag))].join(' ')
