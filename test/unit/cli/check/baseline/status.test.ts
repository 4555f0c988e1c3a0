import { expect, test } from 'vitest'
import { saveBaseline } from '#cli/check/baseline/file'
import { formatBaselineStatus } from '#cli/check/baseline/status'
import { EMPTY_BASELINE } from '#runtime/manifest-check/baseline/entries'

test('the status has a heading for each kind of note, and a line for each workload', () => {
  const file = saveBaseline('staging.baseline.yaml', EMPTY_BASELINE, {
    notes: [
      { kind: 'too-high', object: 'Deployment/a/db', experiment: 'rollout', before: 255, after: 5 },
      { kind: 'too-high', object: 'Deployment/a/db', experiment: 'drain', before: 'until-node-returns', after: 0 },
      { kind: 'missing', object: 'Deployment/a/web', experiment: 'rollout', after: 12 },
    ],
  })
  expect(formatBaselineStatus(file, 'update').split('\n')).toEqual([
    'staging.baseline.yaml has 0 accepted warnings.',
    'The baseline allows far more downtime than occurs. To lower it, run "update":',
    '  Deployment/a/db: rollout 255s → 5s, drain until-node-returns → 0s',
    'This downtime is not compared until "update" has added it:',
    '  Deployment/a/web: rollout 12s',
  ])
})
