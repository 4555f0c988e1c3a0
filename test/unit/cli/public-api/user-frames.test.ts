import { join } from 'node:path'
import { expect, test } from 'vitest'
import { PACKAGE_ROOT } from '#cli/common/package-root'
import { createReportError, keepUserFrames, withDeepStacks } from '#cli/public-api/user-frames'

const OWN = `    at run (${join(PACKAGE_ROOT, 'dist/node/run.js')}:1:2)`
const USER = '    at /shop/web.test.ts:3:4'
const OTHERS = ['    at next (/shop/node_modules/xstate/index.js:5:6)', '    at Array.map (<anonymous>)']

function withFrames<E extends Error>(error: E, ...frames: string[]): E {
  return Object.assign(error, { stack: [String(error), ...frames].join('\n') })
}

test.each([
  ['an error that the package has thrown on purpose', withFrames(new Error('a'), OWN, ...OTHERS, USER), [USER]],
  ["a bug in the user's code", withFrames(new TypeError('a'), ...OTHERS, USER, OWN), [USER]],
  ['a bug in the package', withFrames(new TypeError('a'), ...OTHERS, OWN, USER), [...OTHERS, OWN, USER]],
  ['a report', createReportError('a', withFrames(new Error('b'), OWN, USER)), [USER]],
  ['a report without a place', createReportError('a', undefined), []],
  ['an internal failure', createReportError('a', withFrames(new Error('b'), OWN), { isInternal: true }), [OWN]],
])('the frames of %s', (_, error, frames) => {
  expect(keepUserFrames(error).stack?.split('\n').slice(1)).toEqual(frames)
})

test('the message and the causes of an error stay, also if they quote a frame or form a cycle', () => {
  const error = withFrames(new Error(`a\n${OWN}\nb`), OWN)
  const cause = withFrames(new Error('c', { cause: error }), OWN, USER)
  keepUserFrames(Object.assign(error, { cause }))
  expect([error.stack, cause.stack]).toEqual([`Error: a\n${OWN}\nb`, `Error: c\n${USER}`])
})

test('the limit on frames returns when the last of several tests has ended', async () => {
  const { stackTraceLimit } = Error
  const first = withDeepStacks(() => undefined)
  const second = withDeepStacks(() => first.then(() => Error.stackTraceLimit))
  expect(await second).toBeGreaterThanOrEqual(40)
  expect(Error.stackTraceLimit).toBe(stackTraceLimit)
})
