/** Fits the loading of the simulator, which happens on demand, into the run of a test file. */
// On an older Node.js, a missing named export would come before the error that names the version.
import nodeModule from 'node:module'
import { isSimulatorLoaded } from '#base/simulator-presence'
import { getClusterMatchers } from '#on-demand/cli/public-api/vitest/matchers'
import { extendRunner } from './extend-runner.ts'

export function scheduleLoading(): void {
  // The matchers of a file that has the simulator are loaded before its tests, whose timeouts would count that time.
  extendRunner('onBeforeRunSuite', () => {
    if (isSimulatorLoaded()) getClusterMatchers()
  })
  // The starter's setup file enables the compile cache of Node.js, but vitest ends its workers before they save it.
  extendRunner('onAfterRunSuite', (task) => {
    if (task === task.file) nodeModule.flushCompileCache()
  })
}
