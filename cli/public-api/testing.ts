/** `kube-orrery/testing` in Node.js, where a model's failure can be saved as a recording and a report. */
import { enableFilesOnDemand } from '../input/enable-files.ts'
import { showProgress } from '../output/progress.ts'
import { enableSimulationNotice } from '../testing/real-cluster/simulation-notice.ts'

showProgress()
enableFilesOnDemand()
enableSimulationNotice()

export * from '#runtime/public-api/testing'
export { testModelWithReports as testModel } from './vitest/model-test.ts'
