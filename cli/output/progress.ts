/** Shows the progress of long work, also in a CI log and under a test runner, whose reporter a blocked thread cannot reach. */
import { performance } from 'node:perf_hooks'
import { type DescribeProgress, setProgressListener } from '#runtime/actor-system/observation/progress'
import { printProgressSync } from './terminal.ts'

const INTERVAL_MS = 10_000

/** Vitest and `node --test` set these variables in the processes that run test files. */
const isTestProcess = (): boolean => ['VITEST_WORKER_ID', 'NODE_TEST_CONTEXT'].some((name) => name in process.env)

/** Prints a line every ten seconds, once a wait or a search of this thread has lasted that long. */
export function showProgress(print = printProgressSync): void {
  const endsWithParent = isTestProcess()
  const parentPid = process.ppid
  const startTimesMs = new WeakMap<DescribeProgress, number>()
  let printedAtMs = -Infinity
  setProgressListener((work) => {
    // A runner that has been stopped leaves its workers to notice that, which a busy worker would not.
    if (endsWithParent && process.ppid !== parentPid) process.kill(process.pid, 'SIGKILL')
    const [outermost] = work
    if (outermost === undefined) return
    const nowMs = performance.now()
    const startMs = startTimesMs.getOrInsert(outermost, nowMs)
    if (nowMs - Math.max(startMs, printedAtMs) < INTERVAL_MS) return
    printedAtMs = nowMs
    print(`Still running: ${Array.from(work, (describe) => describe()).join('; ')}`)
  })
}
