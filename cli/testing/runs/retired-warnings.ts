/**
 * A recording holds the option `warnings` of its test. A level for a warning that a later release has retired is an error
 * in a test or a config file, which the user can edit. A recording must open all the same.
 */

import { isRecord } from '#base/collections/records'
import { parseWarningId, WARNINGS } from '#runtime/cluster/config/warnings'
import { printErrorLine } from '../../output/terminal.ts'
import { isScenarioReference, type RecordedTest, type RunRecording } from './recording-setup.ts'

function isRetired(id: string): boolean {
  return id !== '*' && !Object.hasOwn(WARNINGS, parseWarningId(id).name)
}

/** Lists each place where a test stores the option. The recording has not been validated, so any part may be absent. */
function listWarningLevels(test: RecordedTest | undefined): (object | undefined)[] {
  switch (test?.kind) {
    case 'scenario':
      return [test.setup?.warnings, test.setup?.strategy?.options?.warnings]
    case 'model':
      return [test.overrides?.warnings]
    case 'readiness':
      return [test.flags?.warnings]
    default:
      return []
  }
}

/** Deletes the levels of retired warnings from a recording that has just been parsed, and prints a notice. */
export function deleteRetiredWarnings({ test, setting }: RunRecording): void {
  const model = setting !== null && isScenarioReference(setting) ? setting.model : undefined
  const retired = new Set<string>()
  for (const levels of [test, model].flatMap(listWarningLevels)) {
    if (!isRecord(levels)) continue
    for (const id of Object.keys(levels).filter(isRetired)) {
      Reflect.deleteProperty(levels, id)
      retired.add(id)
    }
  }
  for (const id of retired)
    printErrorLine(`The recording sets a level for the warning ${JSON.stringify(id)}, which no longer exists.`)
}
