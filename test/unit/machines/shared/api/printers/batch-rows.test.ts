import { expect, test } from 'vitest'
import { printCronJob, printJob } from '#api/printers/batch-rows'
import { resolveFeatures } from '#api/versions/features'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
const containers = [{ name: 'c', image: 'busybox' }]
const job = (spec: object, status: object, features = resolveFeatures({})): readonly unknown[] =>
  printJob(
    { metadata, spec: { template: { spec: { containers } }, ...spec }, status } as never,
    NOW,
    [],
    features,
  ).slice(1, 4)

test('a Job shows its status, completions and duration', () => {
  const startTime = '2025-12-31T23:59:50Z'
  expect(job({ completions: 2 }, { succeeded: 1, startTime })).toEqual(['Running', '1/2', '10s'])
  const conditions = [{ type: 'Complete', status: 'True' }]
  const ended = { succeeded: 2, startTime, completionTime: '2025-12-31T23:59:55Z', conditions }
  expect(job({ completions: 2 }, ended)).toEqual(['Complete', '2/2', '5s'])
})
test.each([
  ['1.33', 'Running'],
  ['1.34', 'SuccessCriteriaMet'],
] as const)('in %s, a Job that is about to complete shows %s', (kubernetesVersion, expected) => {
  const conditions = [{ type: 'SuccessCriteriaMet', status: 'True' }]
  expect(job({}, { conditions }, resolveFeatures({ kubernetesVersion }))[0]).toBe(expected)
})
test('a Job without completions shows a target of 1', () => {
  expect(job({ parallelism: 3 }, {})).toEqual(['Running', '0/1 of 3', ''])
  expect(job({ parallelism: 1 }, {})).toEqual(['Running', '0/1', ''])
})
test('a CronJob shows its schedule', () => {
  const spec = { schedule: '* * * * *', suspend: false, jobTemplate: { spec: { template: { spec: { containers } } } } }
  const rest = ['<none>', 'False', 0, '<none>', '60s', 'c', 'busybox', '<none>']
  expect(printCronJob({ metadata, spec } as never, NOW)).toEqual(['x', '* * * * *', ...rest])
})
