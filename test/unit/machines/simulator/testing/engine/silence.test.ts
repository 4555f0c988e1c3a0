import { expect, test, vi } from 'vitest'
import { withoutConsoleOutput } from '#testing/engine/silence'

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
