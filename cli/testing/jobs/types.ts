/** The data exchanged between a command and the threads or machines that run its jobs. It never contains code. */

import type { ProgramReference } from '#protocol/program'
import type { ParsedConfig } from '#runtime/cluster/config/config'
import type { ErrorDetails } from '../../common/errors.ts'
import type { OutputFilterState } from '../../output/filter.ts'

/** What the jobs of one check share. A worker prepares it once, for example by deploying the manifests. */
export interface JobContext {
  readonly id: string
  readonly kind: 'manifests' | 'search' | 'model'
  /** The config file's path if it contains code, otherwise its values. */
  readonly config: string | ParsedConfig
  /** The scenario that the worker loads from its own disk. `file` is empty for the default scenarios of an operator. */
  readonly scenario?: { readonly file: string; readonly name: string } | undefined
  /** The operator to run. A queue worker accepts only the command that is on its own command line. */
  readonly operatorCommand?: string | undefined
  /** The programs of `--program`, which the worker loads from its own disk. */
  readonly programs?: readonly ProgramReference[] | undefined
  /** Whether each outcome has `inputs`. A queue worker asks for them, because its disk is not that of the check. */
  readonly reportsInputs?: boolean
  readonly setup: unknown
}

/** The digests of files and folders, by their paths from the working directory. */
export type InputDigests = Readonly<Record<string, string>>

export interface Job {
  /** The name of the handler function that runs the job. */
  readonly name: string
  readonly input: unknown
  /** Names the job in progress lines and errors. */
  readonly label: string
  /** The limit in real time. It restarts whenever the job reports progress. */
  readonly timeoutMs: number
}

export type JobOutcome = ({ readonly value: unknown } | { readonly error: ErrorDetails }) & {
  /** The Secret values that the worker thread has seen, so that the main thread can redact them too. */
  readonly filterState?: OutputFilterState
  /** What the thread has read so far, since a module or a prepared cluster keeps what an earlier job has read. */
  readonly inputs?: InputDigests | undefined
}

/** A failure that has not been shrunk yet. */
export interface FoundFailure {
  readonly message: string
  /** The replay token. A model without a cluster has none. */
  readonly token: string | undefined
}

/** Called by a job before each of its runs, and with a failure if the job goes on after finding it. */
export type ReportProgress = (progress: string | FoundFailure) => void

export interface JobExecutor {
  /** How many jobs to submit at once. */
  readonly concurrency: number
  /** Rejects if `signal` aborts, or if the job cannot be run to its end. */
  execute(context: JobContext, job: Job, signal: AbortSignal, onProgress?: ReportProgress): Promise<JobOutcome>
  close(): Promise<void>
}
