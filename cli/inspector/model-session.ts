/** Lets the inspector's page run the paths of a model, and build its own event by event. */
import * as v from 'valibot'
import { stringSchema, wholeNumber } from '#base/schema'
import type { TraceChunk } from '#inspection/trace'
import { parseOptions } from '#runtime/options/parse'
import { listNextSteps, listTakenTransitions, type NextStep } from '#testing/model/next-steps'
import { followEvents, type PlannedPath, type PlannedStep } from '#testing/model/path'
import { judgePathResults, ModelRunner } from '#testing/model/run-model'
import { hasFaults } from '#testing/model/test-options'
import { planModelTest } from '#testing/model/test-plan'
import { InvalidInputError } from '../errors.ts'
import { printErrorLine } from '../output/terminal.ts'
import { withOmissions } from '../test/declared-tests.ts'
import type { LoadedModel } from '../test/load.ts'
import { describeModelRun, formatRedactedEvent } from '../test/model-run.ts'
import { runModelCode, withModelTimeout } from '../test/recorded-model.ts'
import { filterMarker, renderLivePage } from './page.ts'
import type { ModelCommand, ModelSummary, TraceUpdate } from './protocol.ts'
import { traceModelRun } from './report.ts'
import { type InspectorBackend, type InspectorServer, startInspectorServer } from './server.ts'

const commandSchema = v.variant('type', [
  v.strictObject({ type: v.literal('take-event'), name: stringSchema, sample: wholeNumber(0) }),
  v.strictObject({ type: v.picklist(['go-back', 'run-path']), index: wholeNumber(0) }),
])

/** Runs the model's setup, and serves its page. @throws {InvalidInputError} When the model or its setup is faulty. */
export async function inspectModel(title: string, test: LoadedModel, port: number): Promise<InspectorServer> {
  const session = await ModelSession.start(test)
  return startInspectorServer(await renderLivePage(title, session.readUpdate(0).model), port, session)
}

/** The run that the page shows. */
interface ShownRun {
  readonly path: PlannedPath
  readonly nextSteps: readonly NextStep[]
  readonly chunk: TraceChunk
  readonly model: ModelSummary
}

/** Every command chooses a path, which is run and judged as a test would. Its trace replaces the previous one. */
export class ModelSession implements InspectorBackend {
  private readonly test: LoadedModel
  private readonly runner: ModelRunner
  private shown: ShownRun
  /** The number of runs that have been shown. */
  private cursor = 1
  private isBusy = false

  private constructor(test: LoadedModel, runner: ModelRunner, shown: ShownRun) {
    this.test = test
    this.runner = runner
    this.shown = shown
  }

  static start(test: LoadedModel): Promise<ModelSession> {
    return runModelCode(test.file, async () => {
      const plan = planModelTest(test.model)
      if (hasFaults(plan.test))
        printErrorLine("The model's faults are injected when you choose a path, but not when you click an event.")
      const runner = new ModelRunner(plan)
      return new ModelSession(test, runner, await showPath(test, runner, followEvents(plan, [])))
    })
  }

  readUpdate(cursor: number): TraceUpdate {
    const { chunk, model } = this.shown
    return { chunks: cursor === this.cursor ? [] : [chunk], cursor: this.cursor, model }
  }

  /** @throws {Error} When the command is invalid, or the model's code is faulty. The page then keeps its run. */
  async execute(input: unknown): Promise<void> {
    const command: ModelCommand = parseOptions(commandSchema, input, 'command')
    // A queued command would apply to a state that its sender has not seen.
    if (this.isBusy) throw new InvalidInputError('The previous step is still running. Try again when it has ended.')
    const path = this.choosePath(command)
    this.isBusy = true
    try {
      const index = command.type === 'run-path' ? command.index : undefined
      this.shown = await runModelCode(this.test.file, () => showPath(this.test, this.runner, path, index))
      this.cursor++
    } finally {
      this.isBusy = false
    }
  }

  private choosePath(command: ModelCommand): PlannedPath {
    const { path, nextSteps } = this.shown
    if (command.type === 'take-event') {
      const next = nextSteps.find(({ step, sample }) => step.event.type === command.name && sample === command.sample)
      if (next === undefined)
        throw new InvalidInputError(`The event "${command.name}" with sample ${command.sample} is not enabled.`)
      return [...path, next.step]
    }
    if (command.type === 'go-back') {
      if (command.index >= path.length) throw new InvalidInputError(`The path has no step ${command.index}.`)
      return path.slice(0, command.index + 1)
    }
    const planned = this.runner.plan.paths[command.index]
    if (planned === undefined) throw new InvalidInputError(`The model has no path ${command.index}.`)
    return planned
  }
}

/** @param index The index of `path` among the model's paths, if the user has chosen it from those. */
async function showPath(test: LoadedModel, runner: ModelRunner, path: PlannedPath, index?: number): Promise<ShownRun> {
  const { plan } = runner
  const outcome = await withModelTimeout(plan, runner.showPath(path, { isClicked: index === undefined }), [path])
  const verdict = judgePathResults([outcome.result])
  const { status } = withOmissions(verdict, test)
  const run = describeModelRun(runner, outcome)
  const { end } = outcome.steps.at(-1) ?? {}
  // The next event continues from the end of the last step, so a look-ahead that has found nothing is not shown.
  const { model, ...chunk } = traceModelRun(
    outcome.cluster,
    run,
    { name: test.name, status },
    verdict.ok ? end : undefined,
  )
  const last = outcome.path.at(-1) as PlannedStep
  const canContinue = verdict.ok || end !== undefined
  const nextSteps = canContinue ? listNextSteps(plan, outcome.path) : []
  const { summary } = run.model
  const live: ModelSummary = {
    ...summary,
    // Unlike a report, this page is not shared, and its user needs the payloads to choose a path.
    paths: plan.paths.map((each, i) => ({ ...summary.paths?.[i], events: each.slice(1).map(formatRedactedEvent) })),
    tracedPath: index ?? summary.tracedPath,
    enabledEvents: nextSteps.map(({ step, sample }) => ({
      name: step.event.type,
      sample,
      label: formatRedactedEvent(step),
      transitions: listTakenTransitions(plan.test.machine, last, step),
    })),
  }
  return { path: outcome.path, nextSteps, chunk: { ...chunk, markers: chunk.markers.map(filterMarker) }, model: live }
}
