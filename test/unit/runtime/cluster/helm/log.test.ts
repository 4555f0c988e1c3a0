import { expect, test } from 'vitest'
import { listChartWarnings } from '#runtime/cluster/helm/log'

test.each([
  ['WARNING: This chart is deprecated', 'This chart is deprecated'],
  ['coalesce.go:237: warning: skipped value for a.c: Not a table.', 'skipped value for a.c: Not a table.'],
  ['manifest_sorter.go:199: info: skipping unknown hook: "pre-instal"', 'skipping unknown hook: "pre-instal"'],
  ['level=WARN msg="this chart is deprecated"', 'this chart is deprecated'],
  ['level=INFO msg="warning: skipped value for a.c: Not a table."', 'skipped value for a.c: Not a table.'],
  ['level=INFO msg="skipping unknown hooks" hookTypes=pre-instal', 'skipping unknown hooks hookTypes=pre-instal'],
])('%s is a warning', (line, warning) => {
  expect(listChartWarnings(`other\n${line}\n`)).toEqual([warning])
})

test.each([
  'WARNING: Kubernetes configuration file is group-readable. This is insecure. Location: config',
  'level=WARN msg="found symbolic link in path" path=a',
  'level=INFO msg="something else"',
  'I0101 00:00:00.000000 1 request.go:700] Waited for 1s due to client-side throttling',
])('%s is no warning', (line) => {
  expect(listChartWarnings(line)).toEqual([])
})
