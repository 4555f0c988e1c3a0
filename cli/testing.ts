/** `kube-orrery/testing` in Node.js, where a model's failure can be saved as a recording and a report. */
import { showLookAheadProgress } from './output/look-ahead-progress.ts'

showLookAheadProgress()

export * from '#machines/testing'
export { testModelWithReports as testModel } from './vitest/model-test.ts'
