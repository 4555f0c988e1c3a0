import { expect, test } from 'vitest'
import { OperatorLog } from '#cli/testing/operator/log'

test('the log goes from the fault to the harmful write, without its middle', () => {
  const log = new OperatorLog()
  log.add(0, ['before'])
  log.markFault(0)
  for (let i = 1; i <= 200; i++) log.add(i, [`line ${i}`])
  expect(log.formatAroundFault(100).join('\n')).toMatch(
    /before.*the fault starts.*line 15\s+… {2}75 more lines\s+\S+ {2}line 91\n.*line 103$/s,
  )
})

test('the start-up messages of a restarted process are left out', () => {
  const log = new OperatorLog()
  const repeat = (text: string) => Array<string>(40).fill(text)
  log.add(0, [...repeat('starting'), ...repeat('before')])
  log.markFault(1)
  log.noteRestart(1, 'killed')
  log.add(2, [...repeat('starting'), ...repeat('after')])
  const text = log.formatAroundFault().join('\n')
  expect(text).toMatch(/before.*the fault starts.*killed.*70 more lines.*after$/s)
  expect(text).not.toContain('starting')
})

test('a short log omits what precedes a first request, unless no request follows', () => {
  const log = new OperatorLog()
  const start = (atMs: number): void => {
    log.add(atMs, ['starting'])
    log.noteFirstRequest()
    log.add(atMs, ['working'])
  }
  start(0)
  log.markFault(1)
  log.noteRestart(1, 'killed')
  start(2)
  log.noteRestart(3, 'exited')
  log.add(4, ['cannot connect'])
  const text = log.formatAroundFault().join('\n')
  expect(text).toMatch(/working.*the fault starts.*killed.*working.*exited.*cannot connect$/s)
  expect(text).not.toContain('starting')
})
