import { expect, test } from 'vitest'
import { naturalLogarithm } from '#machines/control-plane/kube-scheduler/topology/natural-logarithm'

test('matches Math.log within rounding error', () => {
  for (let n = 1; n <= 5_002; n++) expect(Math.abs(naturalLogarithm(n) - Math.log(n))).toBeLessThan(4e-15)
})
