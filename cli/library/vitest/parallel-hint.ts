/** Points from a slow test under vitest, which gives a file one core, to `orrery test`. */
import { availableParallelism } from 'node:os'
import { relative } from 'node:path'
import type { RunnerTestFile } from 'vitest'
import { filterText } from '../../output/filter.ts'
import { formatCommandLine } from '../../output/rerun.ts'
import { listCases } from '../../test-files/tasks.ts'
import { createHookDetector } from '../../test-files/vitest-collector.ts'

/** Threads need seconds to start, so a shorter test would gain little. */
const MIN_DURATION_SECONDS = 30

const hintedFiles = new WeakSet<RunnerTestFile>()

/**
 * Prints the command once for each file, if the test was slow and the command can run the file.
 *
 * @param durationSeconds Measure it with `process.uptime`, which vitest's fake timers leave alone.
 */
export async function suggestParallelRun(file: RunnerTestFile, name: string, durationSeconds: number): Promise<void> {
  if (durationSeconds < MIN_DURATION_SECONDS || availableParallelism() === 1 || hintedFiles.has(file)) return
  hintedFiles.add(file)
  const hasHooks = await createHookDetector(await import('vitest'))
  // The command neither defines vitest's globals nor runs hooks.
  if ('describe' in globalThis || listCases(file).some(hasHooks)) return
  const command = formatCommandLine('test', [relative(process.cwd(), file.filepath)], [])
  console.warn(
    filterText(`"${name}" took ${Math.round(durationSeconds)}s on one core. To use all cores, run: ${command}`),
  )
}
