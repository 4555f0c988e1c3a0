/** What one path of a model asks of the test engine. */
import { type FrontEnd, USER_TEST } from '../../engine/front-end.ts'
import { monitorDeclarations, monitorQueriedNames } from '../../engine/monitors/monitors.ts'

/** One path may end before another one creates an object, so the model judges the names of all its paths together. */
const NAME_MONITORS: FrontEnd['monitors'] = [monitorQueriedNames, monitorDeclarations]

export const MODEL_PATH: FrontEnd = {
  ...USER_TEST,
  monitors: USER_TEST.monitors.filter((monitor) => !NAME_MONITORS.includes(monitor)),
  // The actions of a path are its events, however many commands each of them runs.
  anchorsFaultsToScript: false,
  lateFailureRemedy: 'set "lookAhead" in the options of the model',
}
