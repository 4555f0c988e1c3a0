import { expect, test } from 'vitest'
import { validateEphemeralContainers } from '#api/validation/core/pod/ephemeral-containers'
import { collectValidationErrors } from '#test/unit/machines/shared/api/validation/collect-errors'

const baseContainer = { name: 'c', image: 'i', imagePullPolicy: 'Always', terminationMessagePolicy: 'File' }
const validate = (...added: readonly object[]) => {
  const spec = {
    containers: [baseContainer],
    ephemeralContainers: added.map((overrides) => ({ ...baseContainer, name: 'dbg', ...overrides })),
  }
  return collectValidationErrors((errors) => validateEphemeralContainers(errors, 'at', spec as never, new Set(['v'])))
}

test('accepts an ephemeral container with a target and a volume mount', () => {
  expect(validate({ targetContainerName: 'c', resources: {}, volumeMounts: [{ name: 'v', mountPath: '/v' }] })).toEqual(
    [],
  )
})

test('requires a unique name and an existing target container', () => {
  expect(validate({ name: 'c' }, {}, {})).toEqual([
    'at[0].name: Duplicate value: "c"',
    'at[2].name: Duplicate value: "dbg"',
  ])
  expect(validate({ targetContainerName: 'dbg' })).toEqual(['at[0].targetContainerName: Not found: "dbg"'])
})

test('forbids ports, resources, lifecycle hooks and subPath mounts', () => {
  const message = 'Forbidden: cannot be set for an Ephemeral Container'
  const ports = [{ containerPort: 80, protocol: 'TCP' }]
  expect(validate({ ports, resources: { limits: { cpu: '1' } }, lifecycle: {} })).toEqual([
    `at[0].ports: ${message}`,
    `at[0].resources: ${message}`,
    `at[0].lifecycle: ${message}`,
  ])
  expect(validate({ volumeMounts: [{ name: 'v', mountPath: '/v', subPath: 'a' }] })).toEqual([
    `at[0].volumeMounts[0].subPath: ${message}`,
  ])
})
