import { expect, test } from 'vitest'
import { getContainerPortWarnings } from '#api/warnings/ports'

const warnings = (...ports: object[]) =>
  getContainerPortWarnings('spec', { containers: [{ name: 'c', ports }] } as never)

test('warns about a duplicate port unless the protocol or host port differs', () => {
  expect(warnings({ containerPort: 80 }, { containerPort: 80, protocol: 'TCP' })).toEqual([
    'spec.containers[0].ports[1]: duplicate port definition with spec.containers[0].ports[0]',
  ])
  expect(warnings({ containerPort: 80 }, { containerPort: 80, hostPort: 81 })).toEqual([
    'spec.containers[0].ports[1]: overlapping port definition with spec.containers[0].ports[0]',
  ])
  expect(warnings({ containerPort: 80, hostPort: 80 }, { containerPort: 80, hostPort: 81 })).toEqual([])
  expect(warnings({ containerPort: 53 }, { containerPort: 53, protocol: 'UDP' })).toEqual([])
})
