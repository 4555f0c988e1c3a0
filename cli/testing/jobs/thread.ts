/** The entry point of a worker thread. */
import { setImmediate } from 'node:timers/promises'
import { deserialize } from 'node:v8'
import type { MessagePort } from 'node:worker_threads'
import { LRUCache } from 'lru-cache'
import { muteNotices } from '#runtime/inspection/redaction/log'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import type { InputWatcher } from '../../input/input-watcher.ts'
import { exportFilterState, withRedactor } from '../../output/filter.ts'
import { showProgress } from '../../output/progress.ts'
import { JobHost, MAX_PREPARED_CONTEXTS } from './host.ts'
import type { Job, JobContext, JobOutcome, ReportProgress } from './types.ts'

export interface ThreadTask {
  readonly contextId: string
  /** The serialized `JobContext`. Copying bytes for each job is much cheaper than cloning the manifests. */
  readonly contextBytes: Uint8Array
  readonly job: Job
  readonly progressPort: MessagePort
}

const host = new JobHost()
/** A thread runs the jobs of several tests, each of which has its own context. */
const redactors = new LRUCache<string, SecretRedactor>({ max: MAX_PREPARED_CONTEXTS })
let context: JobContext | undefined
let inputWatcher: InputWatcher | undefined
let hasFailed = false
let isRunning = false

muteNotices()
showProgress()

process.on('uncaughtException', (error) => {
  // Leftover callbacks of a failed job may still throw. They are ignored, so that the job's own error is reported.
  if (!hasFailed || isRunning) throw error
})

export default function runTask(task: ThreadTask): Promise<JobOutcome> {
  const redactor = redactors.get(task.contextId) ?? new SecretRedactor()
  redactors.set(task.contextId, redactor)
  return withRedactor(redactor, () => executeTask(task))
}

async function executeTask(task: ThreadTask): Promise<JobOutcome> {
  const reportProgress: ReportProgress = (progress) => task.progressPort.postMessage(progress, [])
  reportProgress('')
  isRunning = true
  if (context?.id !== task.contextId) context = deserialize(task.contextBytes) as JobContext
  // Only a queue worker needs this module, whose dependencies would slow the start of every thread.
  const checkout = context.reportsInputs ? await import('./checkout.ts') : undefined
  inputWatcher ??= checkout?.watchInputs()
  inputWatcher?.beginRun()
  const outcome = await host.execute(context, task.job, undefined, reportProgress)
  hasFailed ||= 'error' in outcome
  // Waits one tick, so that an assertion that the scenario has deferred throws before the result is returned.
  if ('value' in outcome) await setImmediate()
  isRunning = false
  // A scenario's console output is lost if the thread ends before the main thread has read it.
  for (const stream of [process.stdout, process.stderr])
    if (stream.writableLength > 0) await new Promise((resolve) => stream.write('', resolve))
  const inputs = inputWatcher && checkout?.listInputDigests(inputWatcher)
  return { ...outcome, filterState: exportFilterState(), inputs }
}
