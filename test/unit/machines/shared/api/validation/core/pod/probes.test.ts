import { expect, test } from 'vitest'
import {
  validateContainerLifecycle,
  validatePortNumberOrName,
  validateProbeHandler,
  validateProbes,
} from '#api/validation/core/pod/probes'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const probe = (rest: object) => ({ successThreshold: 1, tcpSocket: { port: 80 }, ...rest })
const validate = (container: object) =>
  collectValidationErrors((errors) => validateProbes(errors, 'c', container as never, 30))
test.each([
  [{ livenessProbe: probe({}) }, []],
  [{ livenessProbe: { successThreshold: 1 } }, ['c.livenessProbe: Required value: must specify a handler type']],
  [
    { livenessProbe: probe({ exec: { command: ['x'] } }) },
    ['c.livenessProbe.tcpSocket: Forbidden: may not specify more than 1 handler type'],
  ],
  [{ startupProbe: probe({ successThreshold: 2 }) }, ['c.startupProbe.successThreshold: Invalid value: 2: must be 1']],
  [
    { readinessProbe: probe({ periodSeconds: -1 }) },
    ['c.readinessProbe.periodSeconds: Invalid value: -1: must be greater than or equal to 0'],
  ],
  [
    { readinessProbe: probe({ terminationGracePeriodSeconds: 5 }) },
    ['c.readinessProbe.terminationGracePeriodSeconds: Invalid value: 5: must not be set for readinessProbes'],
  ],
  [
    { livenessProbe: probe({ terminationGracePeriodSeconds: 0 }) },
    ['c.livenessProbe.terminationGracePeriodSeconds: Invalid value: 0: must be greater than 0'],
  ],
])('%j', (container, expected) => {
  expect(validate(container)).toEqual(expected)
})
test.each([
  [{ exec: {} }, ['h.exec.command: Required value']],
  [{ httpGet: { path: '', port: 0, scheme: 'X', httpHeaders: [{ name: 'a b', value: '' }] } }, 4],
  [{ grpc: { port: 0 } }, 1],
  [{ sleep: { seconds: 31 } }, 1],
  [{ sleep: { seconds: 3 } }, 0],
])('handler %j', (handler, expected) => {
  const errors = collectValidationErrors((errorList) => validateProbeHandler(errorList, 'h', handler as never, 30))
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
test('a port must be a valid number or name', () => {
  expect(collectValidationErrors((errors) => validatePortNumberOrName(errors, 'p', 'http'))).toEqual([])
  expect(collectValidationErrors((errors) => validatePortNumberOrName(errors, 'p', 70_000))).toEqual([
    'p: Invalid value: 70000: must be between 1 and 65535, inclusive',
  ])
})
test('lifecycle hooks require a handler', () => {
  expect(
    collectValidationErrors((errors) =>
      validateContainerLifecycle(errors, 'l', { postStart: {}, preStop: {} }, 30, FEATURES_1_32),
    ),
  ).toHaveLength(2)
  expect(
    collectValidationErrors((errors) => validateContainerLifecycle(errors, 'l', undefined, 30, FEATURES_1_32)),
  ).toEqual([])
})
