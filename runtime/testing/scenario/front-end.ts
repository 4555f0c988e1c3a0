/** What a scenario asks of the test engine. */
import { type FrontEnd, USER_TEST } from '../engine/front-end.ts'

export const SCENARIO: FrontEnd = {
  ...USER_TEST,
  lateFailureRemedy: 'call stop() on the result of always(), or set "lookAhead" in the fourth argument of scenario()',
}
