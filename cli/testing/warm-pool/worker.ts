/**
 * The process of `warmPool`, which runs one of Vitest's workers after another. After each, it forgets the user's modules
 * and what kube-orrery has read or printed, and reports to the pool. If anything else could make the next run differ
 * from one in a new process, the report says so, and the pool ends the process.
 */
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { TestRunner, vi } from 'vitest'
import * as vitestWorker from 'vitest/worker'
import { getErrorMessage } from '#actor-model/base/error-message'
import { resetForNextRun } from '#actor-model/base/reruns'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { addOwnReadsToVitestDependencies } from '../../common/vitest-dependencies.ts'
import { removeExtensions, restoreExtensions } from './extensions.ts'
import { fileVersions, findLoadedProjectFile, trackNativeModules } from './native-modules.ts'
import { RUN_REPORT, type RunReport } from './protocol.ts'
import { findChange, findPendingResource, readSharedState, type SharedState, trackHiddenState } from './shared-state.ts'

type WorkerModule = typeof vitestWorker

const WORKER_URL = import.meta.resolve('vitest/worker')
const VITEST_FOLDER_URL = new URL('.', WORKER_URL).href
const OWN_FOLDER_URL = pathToFileURL(join(PACKAGE_ROOT, 'dist/')).href
const EXTENDING_MODULE_URL = `${OWN_FOLDER_URL}cli/public-api/vitest/index.js`

// Tests may replace these.
const send = (process.send as (message: unknown) => void).bind(process)
const exit = process.exit.bind(process)

let runCount = 0
let moduleRunner: { close(): Promise<void> } | undefined
let stateBeforeRun: SharedState | undefined
/** Set by an event during the run. */
let notedReasonToEnd: string | undefined

function startWorker({ init, runBaseTests, setupEnvironment }: WorkerModule): void {
  init({
    post: send,
    on: (listener) => process.on('message', listener),
    off: (listener) => process.off('message', listener),
    setup: setupEnvironment,
    runTests: (state, traces) => runBaseTests('run', state, traces),
    collectTests: (state, traces) => runBaseTests('collect', state, traces),
    onModuleRunner: noteModuleRunner,
    teardown: () => void finishRun(),
  })
}

function noteModuleRunner(runner: typeof moduleRunner): void {
  moduleRunner = runner
}

async function finishRun(): Promise<void> {
  const reasonToEnd = await prepareNextRun().catch(getErrorMessage)
  send({ type: RUN_REPORT, reasonToEnd, fileVersions, memoryBytes: process.memoryUsage.rss() } satisfies RunReport)
}

/** Returns the reason if there must be no next run. */
async function prepareNextRun(): Promise<string | undefined> {
  vi.useRealTimers().unstubAllEnvs().unstubAllGlobals()
  removeExtensions()
  const reasonToEnd = await findReasonToEnd()
  if (reasonToEnd !== undefined) return reasonToEnd
  stateBeforeRun = undefined
  resetForNextRun()
  process.removeAllListeners('message')
  await moduleRunner?.close()
  startWorker(await reloadWorkerModule())
  return undefined
}

async function findReasonToEnd(): Promise<string | undefined> {
  if (stateBeforeRun === undefined) return 'it has loaded no test file'
  const resource = await findPendingResource()
  if (resource !== undefined) return `a test has left a ${resource} behind`
  const projectFile = findLoadedProjectFile()
  if (projectFile !== undefined) return `${projectFile} was loaded without Vite`
  const change = findChange(stateBeforeRun)
  return change === undefined ? notedReasonToEnd : `a test has changed ${change}`
}

/**
 * Vitest's chunk `base` creates one module runner for the life of the process. That runner remembers resolved paths and
 * transformed code even after `clearCache`, so it would run an edited helper in its old version. A new copy of the chunk
 * creates a new runner. Should Vitest keep the runner elsewhere, the next run fails, because the old one is closed.
 */
async function reloadWorkerModule(): Promise<WorkerModule> {
  const query = `?run=${++runCount}`
  let isReloaded = false
  const hooks = registerHooks({
    resolve(specifier, context, nextResolve) {
      const isBase = context.parentURL === WORKER_URL + query && specifier.startsWith('./chunks/base.')
      isReloaded ||= isBase
      return nextResolve(isBase ? specifier + query : specifier, context)
    },
  })
  const reloaded: WorkerModule = await import(WORKER_URL + query).finally(() => hooks.deregister())
  if (!isReloaded) throw new Error('this version of Vitest cannot be reset')
  return reloaded
}

/** Vitest has set up its own globals and listeners by the time it calls this method, and has run no setup file. */
function readStateBeforeFirstFile(): void {
  const { onCollectStart } = TestRunner.prototype
  TestRunner.prototype.onCollectStart = function (file) {
    // This replaces functions of `node:fs` for good, which must not count as a test's change.
    addOwnReadsToVitestDependencies()
    stateBeforeRun ??= readSharedState()
    return onCollectStart.call(this, file)
  }
}

function restoreExtensionsOnImport(): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const resolved = nextResolve(specifier, context)
      const { parentURL = '' } = context
      if (resolved.url !== EXTENDING_MODULE_URL || parentURL.startsWith(OWN_FOLDER_URL)) return resolved
      if (parentURL.startsWith(VITEST_FOLDER_URL)) restoreExtensions()
      else notedReasonToEnd = `${parentURL} has imported kube-orrery/vitest, and would not do so again`
      return resolved
    },
  })
}

// The main process has died.
process.on('disconnect', () => exit(1))
process.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'ERR_IPC_CHANNEL_CLOSED' || error.code === 'EPIPE') exit(1)
})
process.on('warning', ({ message }) => {
  notedReasonToEnd = `it may not repeat the warning "${message}"`
})
trackNativeModules()
trackHiddenState()
readStateBeforeFirstFile()
restoreExtensionsOnImport()
startWorker(vitestWorker)
