/** Shows the scenario or the model of a test file, and loads it again whenever one of its files changes. */
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import { getErrorMessage } from '#actor-model/base/error-message'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../common/errors.ts'
import { InputWatcher } from '../input/input-watcher.ts'
import { filterText } from '../output/filter.ts'
import { printErrorLine } from '../output/terminal.ts'
import { isLoadedModel } from '../testing/test-files/load.ts'
import { ModelSession } from './model-session.ts'
import { renderLivePage, renderReportPage } from './page.ts'
import type { LoadStatus, TraceUpdate } from './protocol.ts'
import { loadRunInput, type RunInputFlags, recordLoadedInput, splitTestName, traceRecordedInput } from './run-input.ts'
import type { InspectorBackend } from './server.ts'

const POLL_INTERVAL_MS = 200

interface TestInput {
  readonly title: string
  readonly paths: readonly string[]
  readonly options: Partial<ResolvedClusterOptions>
  readonly flags: RunInputFlags
}

export class TestInspector implements InspectorBackend {
  page = ''
  loadStatus: LoadStatus = { pageVersion: 0 }
  private readonly input: TestInput
  private readonly watcher: InputWatcher
  /** The last version of the model that could be loaded. Undefined for a scenario. */
  private session: ModelSession | undefined
  private isClosed = false

  private constructor(input: TestInput) {
    this.input = input
    this.watcher = new InputWatcher(input.paths.map((path) => splitTestName(path).file))
  }

  /** @throws {InvalidInputError} When the test is faulty at the start. Later errors are shown on the page. */
  static async start(input: TestInput): Promise<TestInspector> {
    const inspector = new TestInspector(input)
    try {
      await inspector.load()
    } catch (error) {
      await inspector.close()
      throw error
    }
    void inspector.watch()
    return inspector
  }

  readUpdate(cursor: number): TraceUpdate {
    return this.session?.readUpdate(cursor) ?? { chunks: [] }
  }

  async execute(command: unknown): Promise<void> {
    const { isLoading, error } = this.loadStatus
    if (isLoading) throw new InvalidInputError('The test is being loaded again. Try again when it has been.')
    if (error !== undefined) throw new InvalidInputError('The test cannot be loaded. Correct it, and save the file.')
    if (this.session === undefined) throw new InvalidInputError('A scenario takes no commands.')
    this.watcher.beginRun()
    await this.session.execute(command)
  }

  async close(): Promise<void> {
    this.isClosed = true
    this.watcher.close()
    await this.session?.close()
  }

  private async watch(): Promise<void> {
    let wasChanging = false
    while (!this.isClosed) {
      // A save or a checkout can take several writes, so the files must have come to rest.
      const isChanging = this.watcher.poll()
      if (wasChanging && !isChanging) await this.reload()
      wasChanging = isChanging
      await sleep(POLL_INTERVAL_MS, undefined, { ref: false })
    }
  }

  private async reload(): Promise<void> {
    const { pageVersion } = this.loadStatus
    this.loadStatus = { pageVersion, isLoading: true }
    // The edit may be the correction of this `teardown`, so its error must not keep the new version from loading.
    await this.session?.close().catch((error) => printErrorLine(`warning: teardown failed: ${getErrorMessage(error)}`))
    this.watcher.forgetModules()
    try {
      await this.load()
    } catch (error) {
      this.loadStatus = { pageVersion, error: stripVTControlCharacters(filterText(getErrorMessage(error))) }
    }
  }

  private async load(): Promise<void> {
    const { title, paths, options, flags } = this.input
    let { pageVersion } = this.loadStatus
    this.watcher.beginRun()
    const loaded = await loadRunInput(paths, options, flags)
    if (isLoadedModel(loaded.test)) {
      // The open page of a model gets the new version as an update.
      if (this.session === undefined) pageVersion++
      this.session = await ModelSession.start(loaded.test, this.session)
      this.page = await renderLivePage(title, { model: this.session.readUpdate(0).model, pageVersion })
    } else {
      const trace = await traceRecordedInput(await recordLoadedInput(loaded, options, flags, { hasScript: true }))
      pageVersion++
      this.page = await renderReportPage(title, trace, undefined, pageVersion)
      this.session = undefined
    }
    this.loadStatus = { pageVersion }
  }
}
