import { expect, test } from 'vitest'
import { getMinTolerationTimeMs } from '#machines/control-plane/kube-controller-manager/controllers/taint-eviction/toleration-time'

const a = { key: 'a', effect: 'NoExecute', value: 'x' }
const b = { key: 'b', effect: 'NoExecute' }
const toleration = (key: string, tolerationSeconds?: number, rest = {}) => ({
  key,
  operator: 'Exists',
  ...(tolerationSeconds === undefined ? {} : { tolerationSeconds }),
  ...rest,
})

test.each([
  ['no tolerations', [a], [], 0],
  ['a toleration without a limit', [a], [toleration('a')], Number.POSITIVE_INFINITY],
  ['a toleration with tolerationSeconds', [a], [toleration('a', 10)], 10_000],
  ['two limited tolerations', [a, b], [toleration('a', 10), toleration('b', 5)], 5_000],
  ['one untolerated taint', [a, b], [toleration('a', 10)], 0],
  ['negative tolerationSeconds', [a], [toleration('a', -1)], 0],
  ['a wildcard toleration', [a, b], [{ operator: 'Exists' }], Number.POSITIVE_INFINITY],
  ['a matching value', [a], [{ key: 'a', value: 'x', effect: 'NoExecute' }], Number.POSITIVE_INFINITY],
  ['a different value', [a], [{ key: 'a', operator: '', value: 'y' }], 0],
  ['a different effect', [a], [toleration('a', undefined, { effect: 'NoSchedule' })], 0],
  ['an unknown operator', [a], [toleration('a', undefined, { operator: 'Near' })], 0],
])('the toleration time with %s', (_, taints, tolerations, expected) => {
  expect(getMinTolerationTimeMs(taints, tolerations)).toBe(expected)
})
