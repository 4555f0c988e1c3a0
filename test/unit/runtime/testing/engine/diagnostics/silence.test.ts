import nodeConsole from 'node:console'
import { expect, test, vi } from 'vitest'
import { silenceTask, withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import { runTaskAsync, type Task } from '#runtime/testing/engine/task'

test('a silenced test prints nothing, and can still spy on the console', () => {
  const outer = vi.spyOn(console, 'info').mockImplementation(() => undefined)
  withoutConsoleOutput(() => {
    const inner = vi.spyOn(console, 'info')
    console.info('repeated')
    expect(inner).toHaveBeenCalledWith('repeated')
  })
  console.info('first')
  expect(outer.mock.calls).toEqual([['first']])
  outer.mockRestore()
})

test.each(['stdout', 'stderr'] as const)('a silenced test writes nothing to %s', (name) => {
  const write = vi.spyOn(process[name], 'write').mockImplementation(() => true)
  const onWritten = vi.fn()
  withoutConsoleOutput(() => process[name].write('repeated', onWritten))
  process[name].write('first')
  expect(write.mock.calls).toEqual([['first']])
  write.mockRestore()
  expect(onWritten).toHaveBeenCalledOnce()
})

test('a silenced test can still create a console', () => {
  vi.stubGlobal('console', nodeConsole)
  const { Console } = withoutConsoleOutput(() => console)
  vi.unstubAllGlobals()
  expect(Console).toBe(nodeConsole.Console)
})

test('other code can write while a silenced task waits', async () => {
  const write = vi.spyOn(process.stdout, 'write').mockImplementation(() => true)
  function* print(): Task {
    process.stdout.write('before')
    try {
      yield Promise.reject(new Error('failed'))
    } catch {
      process.stdout.write('after')
    }
  }
  const finished = runTaskAsync(silenceTask(print()))
  process.stdout.write('meanwhile')
  await finished
  expect(write.mock.calls).toEqual([['meanwhile']])
  write.mockRestore()
})
