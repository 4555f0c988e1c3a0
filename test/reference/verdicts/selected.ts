/** The file that the soak gives to `orrery test --context`. `ORRERY_VERDICT_CASE` names its one test. */
import { createTest, VERDICT_CASES } from './cases.ts'

const selected = VERDICT_CASES.filter(({ name }) => name === process.env['ORRERY_VERDICT_CASE'])

export default selected.map((testCase) => createTest(testCase, {}))
