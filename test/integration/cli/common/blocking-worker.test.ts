import { expect, test } from 'vitest'
import { BlockingWorker } from '#cli/common/blocking-worker'

test('a thread that cannot be loaded says why', () => {
  expect(() => new BlockingWorker('cli/missing')).toThrow(/cli\/missing could not be loaded.*Cannot find module/)
})
