/** Runs jobs on the current thread. Worker threads and queue workers use this class too, so their results are equal. */

import { LRUCache } from 'lru-cache'
import { describeError, InvalidTestError } from '../../common/errors.ts'
import { readConfigFile } from '../../input/config.ts'
import { loadProgramsOfJob } from '../../input/programs.ts'
import { listLifecycleScenarios } from '../operator/manifests.ts'
import type { ScenarioSetup } from '../runs/recording-setup.ts'
import { loadScenarios } from '../test-files/load.ts'
import { createManifestJobs } from './manifest-jobs.ts'
import { createModelJobs } from './model-jobs.ts'
import { createSearchJobs } from './search-jobs.ts'
import type { Job, JobContext, JobExecutor, JobOutcome, ReportProgress } from './types.ts'

const HANDLER_FACTORIES = { manifests: createManifestJobs, search: createSearchJobs, model: createModelJobs }

export type JobSetup<Kind extends JobContext['kind']> = Parameters<(typeof HANDLER_FACTORIES)[Kind]>[0]
export type JobHandlers<Kind extends JobContext['kind']> = ReturnType<(typeof HANDLER_FACTORIES)[Kind]>
type Handlers = ReadonlyMap<string, (input: never, onProgress: ReportProgress) => unknown>

async function createHandlers(context: JobContext): Promise<Handlers> {
  const { kind, setup, scenario: reference, operatorCommand } = context
  await loadProgramsOfJob(context.programs ?? [])
  const config = typeof context.config === 'string' ? await readConfigFile(context.config) : { values: context.config }
  if (kind === 'manifests') return new Map(Object.entries(HANDLER_FACTORIES[kind](setup as never, config)))
  const hasOperator = operatorCommand !== undefined
  const scenarios = reference?.file
    ? await loadScenarios(reference.file, { hasOperator })
    : listLifecycleScenarios((setup as ScenarioSetup).initialManifests)
  const scenario = scenarios.find(({ name }) => name === reference?.name)
  if (scenario === undefined)
    throw new InvalidTestError(
      `${reference?.file}: a worker found no scenario "${reference?.name}"; a scenario's name must be the same each time the file is loaded`,
    )
  return new Map(Object.entries(HANDLER_FACTORIES[kind](setup as never, { ...scenario, operatorCommand, config })))
}

export const MAX_PREPARED_CONTEXTS = 3

export class JobHost implements JobExecutor {
  readonly concurrency = 1
  /** The prepared handlers by context. Several are kept, because a queue interleaves the jobs of concurrent checks. */
  private readonly prepared = new LRUCache<string, Handlers>({ max: MAX_PREPARED_CONTEXTS })

  async execute(
    context: JobContext,
    { name, input }: Job,
    _signal?: AbortSignal,
    onProgress: ReportProgress = () => {},
  ): Promise<JobOutcome> {
    try {
      const handlers = this.prepared.get(context.id) ?? (await createHandlers(context))
      this.prepared.set(context.id, handlers)
      const handler = handlers.get(name)
      if (handler === undefined) throw new Error(`unknown job "${name}"`)
      return { value: await handler(input as never, onProgress) }
    } catch (error) {
      return { error: describeError(error) }
    }
  }

  async close(): Promise<void> {
    this.prepared.clear()
  }
}
