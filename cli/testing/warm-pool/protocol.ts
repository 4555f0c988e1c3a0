/** What a worker of `warmPool` tells the pool. All other messages between the two are Vitest's. */
import { statSync } from 'node:fs'
import { tryCall } from '#actor-model/base/try-call'

export const RUN_REPORT = 'kube-orrery:run-report'

/** Follows Vitest's message `stopped`. */
export interface RunReport {
  readonly type: typeof RUN_REPORT
  /** Why the process cannot serve another run. */
  readonly reasonToEnd: string | undefined
  /** The version in which Node.js has loaded each file, by its path. */
  readonly fileVersions: ReadonlyMap<string, string | undefined>
  readonly memoryBytes: number
}

/** A package manager may give a new file the old modification time, but cannot set `ctime`. */
export function readFileVersion(path: string): string | undefined {
  const stats = tryCall(() => statSync(path))
  return stats && `${stats.ino} ${stats.size} ${stats.ctimeMs}`
}
