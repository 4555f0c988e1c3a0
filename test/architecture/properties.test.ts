import { expect, test } from 'vitest'
import { listFiles, readText } from '#test/support/repository-files'

// `fc.assert` returns a promise, so a test that drops it passes before its property has run.
test('every property of fast-check is awaited', () => {
  const dropsPromise = /(?<!=>\n)^ *(fc\.assert\(|assertProperty\(|assert\(\s*property\()/m
  expect(listFiles('test').filter((path) => path.endsWith('.ts') && dropsPromise.test(readText(path)))).toEqual([])
})
