import { expect, test } from 'vitest'
import { printCronJob, printJob } from '#api/printers/batch-rows'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
const containers = [{ name: 'c', image: 'busybox' }]
const job = (spec: object, status: object): readonly unknown[] =>
  printJob({ metadata, spec: { template: { spec: { containers } }, ...spec }, status } as never, NOW).slice(1, 4)

test('a Job shows its status, completions and duration', () => {
  const startTime = '2025-12-31T23:59:50Z'
  expect(job({ completions: 2 }, { succeeded: 1, startTime })).toEqual(['Running', '1/2', '10s'])
  const conditions = [{ type: 'Complete', status: 'True' }]
  const ended = { succeeded: 2, startTime, completionTime: '2025-12-31T23:59:55Z', conditions }
  expect(job({ completions: 2 }, ended)).toEqual(['Complete', '2/2', '5s'])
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
