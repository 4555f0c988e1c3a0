/** Says which files a test depends on. The inspector and Vitest run it again when they change, and a queue compares them. */
import { addVitestDependencies, isVitestRecording } from './vitest-dependencies.ts'

let listener: ((path: string) => void) | undefined
let reloadsModules = false
let collector: typeof listener

export function setInputFileListener(next: typeof listener, options = { reloadsModules: false }): void {
  listener = next
  reloadsModules = options.reloadsModules
}

export const areModulesReloaded = (): boolean => reloadsModules

export const areInputFilesWatched = (): boolean =>
  listener !== undefined || collector !== undefined || isVitestRecording()

/** Announces files or folders before they are read. They need not exist. */
export function noteInputFiles(...paths: readonly string[]): void {
  addVitestDependencies(paths)
  for (const path of paths) {
    listener?.(path)
    collector?.(path)
  }
}

/** Calls `read`, and passes each path that it announces to `onPath` as well as to the listener. */
export function collectInputFiles<T>(onPath: (path: string) => void, read: () => T): T {
  const previous = collector
  collector = onPath
  try {
    return read()
  } finally {
    collector = previous
  }
}
